# What both clients must do alike. `playing.py` explains a step.
# A scenario whose name ends in "(unreleased)" is not played against the last release.

"@name is the direct room, and no third person can read it":
  - {who: ada, call: post, with: {room: "@bob", text: a secret}, keep: secret}
  - {who: bob, call: messages, with: {room: "@ada"}, gives: [{Message: a secret}]}
  - {who: eve, call: rooms, with: {prefix: "@b"}, gives: []}
  - {who: eve, call: search, with: {query: secret}, gives: []}
  - {who: ada, call: edit, with: {room: "@bob", id: $secret, text: another secret}}
  - {who: bob, call: react, with: {room: "@ada", id: $secret, emoji: 👍}}
  - {who: ada, call: post_poll, with: {room: "@bob", question: "When?", options: [now, later]}}
  - {who: ada, call: schedule, with: {room: "@bob", text: a later secret}}
  - {who: ada, call: resolve_room, with: {address: "@bob"}, keep: direct}
  - {who: ada, call: scheduled, gives: [$direct]}
  - {who: bob, call: listen, with: {rooms: ["@ada"]}}
  - {who: ada, call: post, with: {room: "#@bob", text: live}}
  - {who: bob, call: next, gives: {room: $direct, text: live}}
  - who: bob
    call: messages
    with: {room: $direct}
    gives: [{Message: another secret, Reactions: [{Emoji: 👍}]}, {Poll: {Question: "When?"}}, {Message: live}]

"a poll in a direct room can be closed":
  - {who: bob, call: post_poll, with: {room: "@bob", question: "When?", options: [now, later]}, keep: poll}
  - {who: bob, call: close_poll, with: {room: "@bob", id: $poll}}
  - {who: bob, call: messages, with: {room: "@bob"}, gives: [{Poll: {Question: "When?", Closed: true}}]}

"the forms of @name that a node refuses as a room are direct messages too":
  - {who: ada, call: post, with: {room: " @eve ", text: one}}
  - {who: ada, call: post, with: {room: "＠eve", text: two}}
  - {who: ada, call: post, with: {room: " #@ eve", text: three}}
  - {who: eve, call: messages, with: {room: "@ada"}, gives: [{Message: one}, {Message: two}, {Message: three}]}

"an @name that cannot be reached is refused, and nothing is posted":
  - {who: ada, call: post, with: {room: "@nobody", text: x}, fails: {code: account_not_found, says: "@nobody"}}
  - {who: ada, call: post, with: {room: "@", text: x}, fails: {says: direct room}}
  - {who: guest, call: post, with: {room: "@eve", text: x, user: anybody}, fails: {code: login_required, says: "@eve"}}
  - {who: limited, call: post, with: {room: "@eve", text: x}, fails: {code: room_forbidden, says: "@eve"}}
  - {who: ada, call: listen, with: {rooms: ["@nobody"]}, fails: {code: account_not_found, says: "@nobody"}}
  - {who: ada, call: post, with: {room: null, text: x}, fails: {says: name}}
  - {who: eve, call: rooms, with: {prefix: "@"}, gives: []}
  - {who: eve, call: rooms, with: {prefix: "null"}, gives: []}

"#name is that name, also for guests and for tokens that are limited to it":
  - {who: ada, call: post, with: {room: "#general", text: one}}
  - {who: guest, call: post, with: {room: "#general", text: two, user: anybody}}
  - {who: limited, call: post, with: {room: "#general", text: three}}
  - {who: bob, call: messages, with: {room: "#general"}, gives: [{Message: one}, {Message: two}, {Message: three}]}
  - {who: bob, call: rooms, with: {prefix: "#g"}, gives: []}

"a room of exactly that name comes first, and deleting it twice spares the other":
  - {who: ada, call: post, with: {room: twin, text: plain}}
  - {who: ada, call: post, with: {room: "#twin", text: marked}}
  - {who: bob, call: messages, with: {room: "#twin"}, gives: [{Message: first}, {Message: marked}]}
  - {who: ada, call: delete_room, with: {room: "#twin"}}
  - {who: ada, call: delete_room, with: {room: "#twin"}}
  - {who: bob, call: messages, with: {room: twin}, gives: [{Message: plain}]}

"a post to a private #name of others begins no public room":
  - {who: bob, call: post, with: {room: "#board", text: x}, fails: {code: room_private}}
  - {who: bob, call: rooms, with: {prefix: board}, gives: []}

"a first post creates its room, unless it is told not to":
  - {who: ada, call: post, with: {room: typo, text: x, create: false}, fails: {code: room_not_found}}
  - who: ada
    call: post_poll
    with: {room: "#typo", question: "When?", options: [now, later], create: false}
    fails: {code: room_not_found}
  - {who: ada, call: rooms, with: {prefix: typo}, gives: []}
  - {who: ada, call: post, with: {room: typo, text: one}}
  - {who: ada, call: post, with: {room: "#typo", text: two, create: false}}
  - {who: ada, call: messages, with: {room: typo}, gives: [{Message: one}, {Message: two}]}

# Each list of nodes gets a new client, which begins at the dead node.
"a dead first node is left by every kind of call":
  - {who: ada, nodes: [$dead, $url], call: post, with: {room: failover, text: one}, keep: one}
  - {who: bob, nodes: [$dead, $url], call: send, with: {room: failover, text: two}}
  - {who: eve, nodes: [$dead, $url], call: react, with: {room: failover, id: $one, emoji: 👍}}
  - {who: bot, nodes: [$dead, $url], call: upload, with: {content: x, name: x.txt}}
  - {who: guest, nodes: [$dead, $url], call: messages, with: {room: failover}, gives: [{Message: one}, {Message: two}]}
  - {who: eve, nodes: [$dead, $dead, $url], call: post_poll, with: {room: "@ada", question: "Q", options: [a, b]}}
  - {who: ada, nodes: [$dead, $dead, $url], call: create_room, with: {room: after-failover}}
  - {who: bob, nodes: [$dead, $dead, $url], call: listen, with: {rooms: ["#failover"]}}
  - {who: ada, call: post, with: {room: failover, text: three}}
  - {who: bob, nodes: [$dead, $dead, $url], call: next, gives: {text: three}}

"a bot posts buttons, gets the click, and replaces them":
  - {who: bot, call: listen, with: {rooms: [deploys], clicks: true}}
  - who: bot
    call: send
    with: {room: deploys, text: "Ship?", layout: [{Type: controls, Controls: [{Type: button, Name: ship, Label: Ship}]}]}
    keep: asked
  - {who: bot, call: next, gives: {text: "Ship?"}}
  - {who: bob, call: messages, with: {room: deploys}, gives: [{Layout: [{Controls: [{Name: ship}]}]}]}
  - {who: bob, call: click, with: {room: "#deploys", id: $asked, control: ship}}
  - {who: bot, call: next, gives: {id: $asked, user: bob, control: ship}}
  - who: bot
    call: edit
    with: {room: deploys, id: $asked, text: Done, layout: [{Type: controls, Controls: [{Type: button, Name: undo, Label: Undo}]}]}
  - {who: bob, call: messages, with: {room: deploys}, gives: [{Message: Done, Layout: [{Controls: [{Name: undo}]}]}]}

"bytes and a path are uploaded":
  - {who: ada, call: upload, with: {content: größe, name: size.txt}, keep: bytes}
  - {who: ada, call: upload, with: {path: report.txt}, keep: path}
  - {who: ada, call: post, with: {room: reports, text: "", files: [$bytes, $path]}}
  - who: bob
    call: messages
    with: {room: reports}
    gives: [{Files: [{Name: size.txt, Size: 7, Type: text/plain}, {Name: report.txt, Size: 16, Type: text/plain}]}]
  - {who: bob, call: download, with: {file: $bytes}, gives: größe}
  - {who: bob, call: download, with: {file: $path}, gives: all tests passed}
  - {who: ada, call: upload, with: {path: missing.txt}, fails: {says: missing.txt}}

"a restarted bot gets what came meanwhile, and what it had not finished":
  - {who: ada, call: post, with: {room: jobs, text: before its time}}
  - {who: bot, call: listen, with: {rooms: [jobs], position_file: bot.position}}
  - {who: ada, call: post, with: {room: jobs, text: finished}}
  - {who: bot, call: next, gives: {text: finished}}
  - {who: ada, call: post, with: {room: jobs, text: begun}}
  - {who: bot, call: next, gives: {text: begun}}
  - {who: ada, call: post, with: {room: jobs, text: received}}
  - restart
  - {who: ada, call: post, with: {room: jobs, text: meanwhile}}
  - {who: bot, call: listen, with: {rooms: [jobs], position_file: bot.position}}
  - {who: bot, call: next, gives: {text: begun}}
  - {who: bot, call: next, gives: {text: received}}
  - {who: bot, call: next, gives: {text: meanwhile}}

"a bot that is restarted before its first message misses none":
  - {who: bot, call: listen, with: {rooms: [quiet], position_file: quiet.position}}
  - {who: ada, call: post, with: {room: elsewhere, text: x}}
  - restart
  - {who: ada, call: post, with: {room: quiet, text: meanwhile}}
  - {who: bot, call: listen, with: {rooms: [quiet], position_file: quiet.position}}
  - {who: bot, call: next, gives: {text: meanwhile}}

"the URL that `raft-chat bot create` prints works":
  - {who: bot, nodes: ["${url}/slack/api/"], call: listen, with: {rooms: printed}}
  - {who: bot, nodes: ["${url}/slack/api/"], call: post, with: {room: printed, text: hello}}
  - {who: bot, nodes: ["${url}/slack/api/"], call: next, gives: {room: printed, text: hello}}

"the URL of a room in the page works":
  - {who: ada, nodes: ["${url}/#/general"], call: post, with: {room: copied, text: hello}}

"a call that cannot work says why":
  - {who: limited, call: send, with: {room: other, text: x}, fails: {code: room_forbidden}}
  - {who: ada, call: send, with: {room: null, text: x}, fails: {says: name}}
  - {who: ada, call: send, with: {room: empty, text: ""}, fails: {code: message_empty}}
  - {who: ada, nodes: ["${url},${url}"], call: rooms, with: {prefix: ""}, fails: {says: is not the URL of a node}}
  - {who: ada, nodes: ["localhost:12380"], call: rooms, with: {prefix: ""}, fails: {says: is not the URL of a node}}
  - {who: bot, call: listen, with: {position_file: report.txt}, fails: {says: report.txt holds no position}}
  - {who: bot, call: listen, with: {position_file: missing/bot.position}, fails: {says: missing/bot.position}}

"a refusal has its cause as a value (unreleased)":
  - {who: ada, call: post, with: {room: general, text: "a\0"}, fails: {code: message_nul, values: {cause: hidden_character}}}

"a client whose token is refused does not become a guest":
  - {who: revoked, call: messages, with: {room: general}, fails: {code: token_invalid}}
  - {who: revoked, call: messages, with: {room: general}, fails: {code: token_invalid}}
