# What both clients must do alike. `playing.py` explains a step.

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
  - {who: ada, call: create_room, with: {room: "#twin"}}
  - {who: ada, call: post, with: {room: "#twin", text: marked}}
  - {who: bob, call: messages, with: {room: "#twin"}, gives: [{Message: marked}]}
  - {who: ada, call: delete_room, with: {room: "#twin"}}
  - {who: ada, call: delete_room, with: {room: "#twin"}}
  - {who: bob, call: messages, with: {room: twin}, gives: [{Message: plain}]}

"a post to a private #name of others begins no public room":
  - {who: ada, call: set_private, with: {room: "#board"}}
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
