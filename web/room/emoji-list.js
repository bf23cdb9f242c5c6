// The emoji that the picker offers, by group. Each entry is the character, a space, and the words that find it.
// Most names are shortened Unicode character names.

import { tc } from "../text/i18n.js";

export const EMOJI_GROUPS = [
  [tc("emoji category", "Smileys"), /* untranslated */ `
    😀 grinning face; 😃 smiley, happy; 😄 smile, happy; 😁 beaming, grin; 😆 laughing; 😅 sweat smile;
    🤣 rolling on the floor laughing, rofl; 😂 tears of joy, laugh, lol; 🙂 slight smile; 🙃 upside-down face;
    😉 winking face; 😊 blush, smile; 😇 smiling face with halo; 🥰 in love; 😍 heart eyes, love; 🤩 star-struck;
    😘 face throwing a kiss; 😋 yum; 😛 tongue out; 😜 wink with tongue; 🤪 zany; 🤑 money-mouth face; 🤗 hugging face;
    🤭 giggle, oops; 🤫 shush, quiet; 🤔 thinking face; 🤐 zipper-mouth face; 🤨 face with one eyebrow raised;
    😐 neutral face; 😑 expressionless face; 😶 face without mouth; 😏 smirking face; 😒 unamused face;
    🙄 face with rolling eyes; 😬 grimacing face; 😌 relieved face; 😔 pensive face; 😪 sleepy face; 🤤 drooling face;
    😴 sleeping face; 😷 face with medical mask; 🤒 face with thermometer; 🤕 face with head-bandage;
    🤢 nauseated face; 🤮 vomiting; 🤧 sneezing face; 🥵 overheated face; 🥶 freezing face; 🥴 woozy; 😵 dizzy face;
    🤯 mind blown; 🤠 face with cowboy hat; 🥳 partying face; 😎 sunglasses, cool; 🤓 nerd face; 🧐 face with monocle;
    😕 confused face; 😟 worried face; 🙁 slightly frowning face; 😮 surprised, wow; 😲 astonished face;
    😳 flushed face; 🥺 face with pleading eyes; 😨 fearful face; 😰 anxious; 😢 crying, sad; 😭 sobbing, crying;
    😱 face screaming in fear; 😖 confounded face; 😞 disappointed face; 😓 face with cold sweat; 😩 weary face;
    😫 tired face; 🥱 yawning face; 😤 huffing; 😡 rage; 😠 angry face; 🤬 swearing; 😈 devil; 💀 skull; 💩 pile of poo;
    🤡 clown face; 👻 ghost; 👽 extraterrestrial alien; 🤖 robot face; 🙈 see-no-evil monkey; 🙉 hear-no-evil monkey;
    🙊 speak-no-evil monkey; ☠️ skull and crossbones; ☹️ white frowning face; ☺️ white smiling face;
    👹 japanese ogre; 👺 japanese goblin; 👾 alien monster; 👿 imp; 😗 kissing face;
    😙 kissing face with smiling eyes; 😚 kissing face with closed eyes;
    😝 face with stuck-out tongue and tightly-closed eyes; 😣 persevering face; 😥 disappointed but relieved face;
    😦 frowning face with open mouth; 😧 anguished face; 😯 hushed face; 😸 grinning cat face with smiling eyes;
    😹 cat face with tears of joy; 😺 smiling cat face with open mouth; 😻 smiling cat face with heart-shaped eyes;
    😼 cat face with wry smile; 😽 kissing cat face with closed eyes; 😾 pouting cat face; 😿 crying cat face;
    🙀 weary cat face; 🤥 lying face; 🥲 smiling face with tear; 🥸 disguised face; 🥹 face holding back tears;
    🫠 melting face; 🫡 saluting face; 🫢 face with open eyes and hand over mouth; 🫣 face with peeking eye;
    🫤 face with diagonal mouth; 🫥 dotted line face`],
  [tc("emoji category", "People"), /* untranslated */ `
    👍 thumbs up, +1, yes, like; 👎 thumbs down, -1, no; 👋 wave, hello, bye; ✋ raised hand; 🖖 vulcan salute;
    👌 ok hand; 🤏 pinching hand; ✌️ victory hand; 🤞 fingers crossed, luck; 🤘 rock on; 🤙 call me hand;
    👈 point left; 👉 point right; 👆 point up; 👇 point down; ✊ raised fist; 👊 fist bump; 👏 clapping hands;
    🙌 raised hands, hooray; 👐 open hands; 🤝 handshake; 🙏 folded hands, please, thanks, pray; ✍️ writing hand;
    💪 muscle, strong; 🧠 brain; 👀 eyes; 👶 baby; 🧒 child; 🧑 adult; 👩 woman; 👨 man; 🧓 older adult; 🙋 raising hand;
    🙇 person bowing deeply; 🤦 face palm; 🤷 shrug; 🙅 gesturing no; 🙆 gesturing ok; 🏃 runner; 🚶 pedestrian;
    💃 dancer; 🕺 man dancing; 🧘 person in lotus position; 🎅 santa; 🧙 mage; 🦸 superhero;
    ☝️ white up pointing index; 👁️ eye; 👂 ear; 👃 nose; 👄 mouth; 👅 tongue; 👣 footprints; 👤 bust in silhouette;
    👥 busts in silhouette; 👦 boy; 👧 girl; 👪 family; 👫 man and woman holding hands; 👬 two men holding hands;
    👭 two women holding hands; 👮 police officer; 👯 woman with bunny ears; 👰 bride with veil;
    👱 person with blond hair; 👲 man with gua pi mao; 👳 man with turban; 👴 older man; 👵 older woman;
    👷 construction worker; 👸 princess; 👼 baby angel; 💁 information desk person; 💂 guardsman; 💄 lipstick;
    💅 nail polish; 💆 face massage; 💇 haircut; 💏 kiss; 💑 couple with heart; 🕴️ man in business suit levitating;
    🕵️ sleuth or spy; 🖐️ raised hand with fingers splayed; 🖕 reversed hand with middle finger extended;
    🗣️ speaking head in silhouette; 🙍 person frowning; 🙎 person with pouting face; 🤌 pinched fingers;
    🤚 raised back of hand; 🤛 left-facing fist; 🤜 right-facing fist; 🤟 i love you hand sign; 🤰 pregnant woman;
    🤱 breast-feeding; 🤲 palms up together; 🤳 selfie; 🤴 prince; 🤵 man in tuxedo; 🤶 mother christmas; 🥷 ninja;
    🦴 bone; 🦵 leg; 🦶 foot; 🦷 tooth; 🦹 supervillain; 🦻 ear with hearing aid; 🦾 mechanical arm; 🦿 mechanical leg;
    🧌 troll; 🧍 standing person; 🧎 kneeling person; 🧏 deaf person; 🧔 bearded person; 🧕 person with headscarf;
    🧖 person in steamy room; 🧗 person climbing; 🧚 fairy; 🧛 vampire; 🧜 merperson; 🧝 elf; 🧞 genie; 🧟 zombie;
    🫀 anatomical heart; 🫁 lungs; 🫂 people hugging; 🫃 pregnant man; 🫄 pregnant person; 🫅 person with crown;
    🫦 biting lip; 🫰 hand with index finger and thumb crossed; 🫱 rightwards hand; 🫲 leftwards hand;
    🫳 palm down hand; 🫴 palm up hand; 🫵 index pointing at the viewer; 🫶 heart hands;
    🧑‍💻 technologist, developer; 🧑‍🔬 scientist; 🧑‍🍳 cook; 🧑‍🏫 teacher; 🧑‍🎨 artist; 🧑‍🚒 firefighter;
    🧑‍🚀 astronaut; 🧑‍🔧 mechanic; 🧑‍⚕️ health worker, doctor`],
  [tc("emoji category", "Nature"), /* untranslated */ `
    🐶 dog face; 🐱 cat face; 🐭 mouse face; 🐰 rabbit face; 🦊 fox face; 🐻 bear face; 🐼 panda face; 🐨 koala;
    🐯 tiger face; 🦁 lion face; 🐮 cow face; 🐷 pig face; 🐸 frog face; 🐵 monkey face; 🐔 chicken; 🐧 penguin; 🐦 bird;
    🦆 duck; 🦉 owl; 🐴 horse face; 🦄 unicorn face; 🐝 honeybee; 🐛 bug; 🦋 butterfly; 🐌 snail; 🐞 lady beetle;
    🐢 turtle; 🐍 snake; 🦖 t-rex; 🐙 octopus; 🦀 crab; 🐟 fish; 🐬 dolphin; 🐳 spouting whale; 🦈 shark; 🐘 elephant;
    🐐 goat; 🐑 sheep; 🌵 cactus; 🎄 christmas tree; 🌲 evergreen tree; 🌳 deciduous tree; 🌴 palm tree; 🌱 seedling;
    🍀 four leaf clover; 🍁 maple leaf; 🍄 mushroom; 💐 bouquet; 🌷 tulip; 🌹 rose; 🌸 cherry blossom; 🌻 sunflower;
    🌍 earth, world; 🌙 crescent moon; ⭐ star; ✨ sparkles; ⚡ lightning, zap; 🔥 fire; 🌈 rainbow; ☀️ sun;
    ⛅ sun behind cloud; ☁️ cloud; ☔ umbrella with rain drops; ❄️ snowflake; ⛄ snowman; 💧 droplet; 🌊 water wave;
    ☂️ umbrella; ☃️ snowman; ☄️ comet; ☘️ shamrock; ⛈️ thunder cloud and rain; 🌀 cyclone; 🌌 milky way;
    🌎 earth globe americas; 🌏 earth globe asia-australia; 🌐 globe with meridians; 🌑 new moon symbol;
    🌒 waxing crescent moon symbol; 🌓 first quarter moon symbol; 🌔 waxing gibbous moon symbol;
    🌕 full moon symbol; 🌖 waning gibbous moon symbol; 🌗 last quarter moon symbol; 🌘 waning crescent moon symbol;
    🌚 new moon with face; 🌛 first quarter moon with face; 🌜 last quarter moon with face; 🌝 full moon with face;
    🌞 sun with face; 🌟 glowing star; 🌠 shooting star; 🌡️ thermometer; 🌤️ white sun with small cloud;
    🌥️ white sun behind cloud; 🌦️ white sun behind cloud with rain; 🌧️ cloud with rain; 🌨️ cloud with snow;
    🌩️ cloud with lightning; 🌪️ cloud with tornado; 🌫️ fog; 🌬️ wind blowing face; 🌺 hibiscus; 🌼 blossom;
    🌾 ear of rice; 🌿 herb; 🍂 fallen leaf; 🍃 leaf fluttering in wind; 🐀 rat; 🐁 mouse; 🐂 ox; 🐃 water buffalo;
    🐄 cow; 🐅 tiger; 🐆 leopard; 🐇 rabbit; 🐈 cat; 🐉 dragon; 🐊 crocodile; 🐋 whale; 🐎 horse; 🐏 ram; 🐒 monkey;
    🐓 rooster; 🐕 dog; 🐖 pig; 🐗 boar; 🐚 spiral shell; 🐜 ant; 🐠 tropical fish; 🐡 blowfish; 🐣 hatching chick;
    🐤 baby chick; 🐥 front-facing baby chick; 🐩 poodle; 🐪 dromedary camel; 🐫 bactrian camel; 🐲 dragon face;
    🐹 hamster face; 🐺 wolf face; 🐽 pig nose; 🐾 paw prints; 🐿️ chipmunk; 💦 splashing sweat symbol; 💨 dash symbol;
    🕊️ dove of peace; 🕷️ spider; 🕸️ spider web; 🥀 wilted flower; 🦂 scorpion; 🦃 turkey; 🦅 eagle; 🦇 bat; 🦌 deer;
    🦍 gorilla; 🦎 lizard; 🦏 rhinoceros; 🦐 shrimp; 🦑 squid; 🦒 giraffe face; 🦓 zebra face; 🦔 hedgehog; 🦕 sauropod;
    🦗 cricket; 🦘 kangaroo; 🦙 llama; 🦚 peacock; 🦛 hippopotamus; 🦜 parrot; 🦝 raccoon; 🦞 lobster; 🦟 mosquito;
    🦠 microbe; 🦡 badger; 🦢 swan; 🦣 mammoth; 🦤 dodo; 🦥 sloth; 🦦 otter; 🦧 orangutan; 🦨 skunk; 🦩 flamingo;
    🦪 oyster; 🦫 beaver; 🦬 bison; 🦭 seal; 🦮 guide dog; 🪨 rock; 🪰 fly; 🪱 worm; 🪲 beetle; 🪳 cockroach;
    🪴 potted plant; 🪵 wood; 🪶 feather; 🪷 lotus; 🪸 coral; 🪹 empty nest; 🪺 nest with eggs`],
  [tc("emoji category", "Food"), /* untranslated */ `
    🍅 tomato; 🍆 aubergine; 🍇 grapes; 🍈 melon; 🍉 watermelon; 🍊 tangerine; 🍋 lemon; 🍌 banana; 🍍 pineapple;
    🍎 red apple; 🍏 green apple; 🍐 pear; 🍑 peach; 🍒 cherries; 🍓 strawberry; 🍔 hamburger; 🍕 slice of pizza;
    🥑 avocado; 🥦 broccoli; 🥕 carrot; 🌽 ear of maize; 🌶️ hot pepper; 🥐 croissant; 🍞 bread; 🥨 pretzel;
    🧀 cheese wedge; 🥚 egg; 🥓 bacon; 🍟 french fries; 🌭 hot dog; 🥪 sandwich; 🌮 taco; 🥗 green salad; 🍝 spaghetti;
    🍜 noodles, ramen; 🍛 curry and rice; 🍣 sushi; 🥟 dumpling; 🍚 cooked rice; 🍦 soft ice cream; 🍩 doughnut;
    🍪 cookie; 🎂 birthday cake; 🍰 shortcake; 🍫 chocolate bar; 🍿 popcorn; ☕ coffee; 🍵 tea; 🥛 glass of milk;
    🍺 beer mug; 🍻 beers, cheers; 🥂 clinking glasses; 🍷 wine glass; 🍸 cocktail glass; 🍾 champagne; 🌯 burrito;
    🌰 chestnut; 🍖 meat on bone; 🍗 poultry leg; 🍘 rice cracker; 🍙 rice ball; 🍠 roasted sweet potato; 🍡 dango;
    🍢 oden; 🍤 fried shrimp; 🍥 fish cake with swirl design; 🍧 shaved ice; 🍨 ice cream; 🍬 candy; 🍭 lollipop;
    🍮 custard; 🍯 honey pot; 🍱 bento box; 🍲 pot of food; 🍳 cooking; 🍴 fork and knife; 🍶 sake bottle and cup;
    🍹 tropical drink; 🍼 baby bottle; 🍽️ fork and knife with plate; 🥃 tumbler glass; 🥄 spoon; 🥒 cucumber;
    🥔 potato; 🥖 baguette bread; 🥘 shallow pan of food; 🥙 stuffed flatbread; 🥜 peanuts; 🥝 kiwifruit; 🥞 pancakes;
    🥠 fortune cookie; 🥡 takeout box; 🥢 chopsticks; 🥣 bowl with spoon; 🥤 cup with straw; 🥥 coconut; 🥧 pie;
    🥩 cut of meat; 🥫 canned food; 🥬 leafy green; 🥭 mango; 🥮 moon cake; 🥯 bagel; 🧁 cupcake; 🧂 salt shaker;
    🧃 beverage box; 🧄 garlic; 🧅 onion; 🧆 falafel; 🧇 waffle; 🧈 butter; 🧉 mate drink; 🧊 ice cube; 🧋 bubble tea;
    🫐 blueberries; 🫑 bell pepper; 🫒 olive; 🫓 flatbread; 🫔 tamale; 🫕 fondue; 🫖 teapot; 🫗 pouring liquid; 🫘 beans;
    🫙 jar`],
  [tc("emoji category", "Activities"), /* untranslated */ `
    🎉 party popper, tada; 🎊 confetti ball; 🎈 balloon; 🎁 gift, present; 🎃 jack-o-lantern; 🎆 fireworks; 🏆 trophy;
    🥇 first place medal; 🥈 second place medal; 🥉 third place medal; ⚽ soccer ball; 🏀 basketball and hoop;
    🏈 american football; ⚾ baseball; 🎾 tennis racquet and ball; 🏐 volleyball; 🏓 table tennis paddle and ball;
    🎳 bowling; 🎯 target; 🎮 video game; 🎲 game die; 🧩 jigsaw puzzle piece; 🎨 artist palette; 🎬 clapper board;
    🎤 microphone; 🎧 headphone; 🎵 musical note; 🎸 guitar; 🎹 musical keyboard; 🥁 drum with drumsticks;
    ♟️ black chess pawn; ♠️ black spade suit; ♣️ black club suit; ♥️ black heart suit; ♦️ black diamond suit;
    ⛳ flag in hole; ⛷️ skier; ⛸️ ice skate; ⛹️ person with ball; 🀄 mahjong tile red dragon;
    🃏 playing card black joker; 🎀 ribbon; 🎇 firework sparkler; 🎋 tanabata tree; 🎌 crossed flags;
    🎍 pine decoration; 🎎 japanese dolls; 🎏 carp streamer; 🎐 wind chime; 🎑 moon viewing ceremony;
    🎒 school satchel; 🎖️ military medal; 🎗️ reminder ribbon; 🎙️ studio microphone; 🎚️ level slider;
    🎛️ control knobs; 🎞️ film frames; 🎟️ admission tickets; 🎠 carousel horse; 🎡 ferris wheel; 🎢 roller coaster;
    🎣 fishing pole and fish; 🎥 movie camera; 🎦 cinema; 🎩 top hat; 🎪 circus tent; 🎫 ticket; 🎭 performing arts;
    🎰 slot machine; 🎱 billiards; 🎴 flower playing cards; 🎶 multiple musical notes; 🎷 saxophone; 🎺 trumpet;
    🎻 violin; 🎼 musical score; 🎽 running shirt with sash; 🎿 ski and ski boot; 🏂 snowboarder; 🏄 surfer;
    🏅 sports medal; 🏇 horse racing; 🏉 rugby football; 🏊 swimmer; 🏋️ weight lifter; 🏌️ golfer;
    🏍️ racing motorcycle; 🏎️ racing car; 🏏 cricket bat and ball; 🏑 field hockey stick and ball;
    🏒 ice hockey stick and puck; 🏸 badminton racquet and shuttlecock; 🏹 bow and arrow; 🚴 bicyclist;
    🚵 mountain bicyclist; 🤸 person doing cartwheel; 🤹 juggling; 🤺 fencer; 🤼 wrestlers; 🤽 water polo; 🤾 handball;
    🤿 diving mask; 🥅 goal net; 🥊 boxing glove; 🥋 martial arts uniform; 🥌 curling stone;
    🥍 lacrosse stick and ball; 🥎 softball; 🥏 flying disc; 🪀 yo-yo; 🪁 kite; 🪂 parachute; 🪃 boomerang;
    🪄 magic wand; 🪅 pinata; 🪆 nesting dolls`],
  [tc("emoji category", "Travel"), /* untranslated */ `
    🚀 rocket; ✈️ airplane; 🚗 car; 🚕 taxi; 🚌 bus; 🚑 ambulance; 🚒 fire engine; 🚚 delivery truck; 🚲 bicycle;
    🚆 train; 🚢 ship; ⛵ sailboat; ⚓ anchor; 🚧 construction; 🚨 siren, alert; 🚦 vertical traffic light;
    🏠 house building; 🏢 office building; 🏥 hospital; 🏫 school; 🏭 factory; 🏰 european castle; ⛺ tent;
    🏖️ beach with umbrella; ⛰️ mountain; 🌋 volcano; 🌅 sunrise; 🗺️ world map; 🧳 luggage; ⛩️ shinto shrine;
    ⛪ church; ⛱️ umbrella on ground; ⛲ fountain; ⛴️ ferry; ⛽ fuel pump; 🌁 foggy; 🌂 closed umbrella;
    🌃 night with stars; 🌄 sunrise over mountains; 🌆 cityscape at dusk; 🌇 sunset over buildings;
    🌉 bridge at night; 🏔️ snow capped mountain; 🏕️ camping; 🏗️ building construction; 🏘️ house buildings;
    🏙️ cityscape; 🏚️ derelict house building; 🏛️ classical building; 🏜️ desert; 🏝️ desert island;
    🏞️ national park; 🏟️ stadium; 🏡 house with garden; 🏣 japanese post office; 🏤 european post office; 🏦 bank;
    🏧 automated teller machine; 🏨 hotel; 🏩 love hotel; 🏪 convenience store; 🏬 department store;
    🏮 izakaya lantern; 🏯 japanese castle; 🕋 kaaba; 🕌 mosque; 🕍 synagogue; 🗻 mount fuji; 🗼 tokyo tower;
    🗽 statue of liberty; 🗾 silhouette of japan; 🗿 moyai; 🚁 helicopter; 🚂 steam locomotive; 🚃 railway car;
    🚄 high-speed train; 🚅 high-speed train with bullet nose; 🚇 metro; 🚈 light rail; 🚉 station; 🚊 tram;
    🚋 tram car; 🚍 oncoming bus; 🚎 trolleybus; 🚏 bus stop; 🚐 minibus; 🚓 police car; 🚔 oncoming police car;
    🚖 oncoming taxi; 🚘 oncoming automobile; 🚙 recreational vehicle; 🚛 articulated lorry; 🚜 tractor; 🚝 monorail;
    🚞 mountain railway; 🚟 suspension railway; 🚠 mountain cableway; 🚡 aerial tramway; 🚣 rowboat; 🚤 speedboat;
    🚥 horizontal traffic light; 🛕 hindu temple; 🛖 hut; 🛣️ motorway; 🛤️ railway track; 🛥️ motor boat;
    🛩️ small airplane; 🛫 airplane departure; 🛬 airplane arriving; 🛰️ satellite; 🛳️ passenger ship; 🛴 scooter;
    🛵 motor scooter; 🛶 canoe; 🛷 sled; 🛸 flying saucer; 🛹 skateboard; 🛺 auto rickshaw; 🛻 pickup truck;
    🛼 roller skate`],
  [tc("emoji category", "Objects"), /* untranslated */ `
    💻 laptop, computer; 📱 mobile phone; ⌨️ keyboard; 📞 telephone receiver; 🔋 battery; 🔌 electric plug;
    💾 floppy disk; 📷 camera; 📺 television; ⏰ alarm clock; ⌛ hourglass; 💡 light bulb, idea; 💰 money bag;
    💳 credit card; 💎 gem stone; 🔧 wrench; 🔨 hammer; ⚙️ gear; 🧪 test tube; 🔬 microscope; 💊 pill; 🧹 broom; 🔑 key;
    🔒 lock; 🔓 open lock; 📦 package; ✉️ envelope; 📝 memo; 📄 page facing up; 📅 calendar;
    📈 chart with upwards trend; 📉 chart with downwards trend; 📊 bar chart; 📋 clipboard; 📁 file folder; 📚 books;
    📌 pushpin; 📎 paperclip; 🔗 link; ✂️ scissors; ✏️ pencil; 🔍 magnifying glass, search; 🗑️ wastebasket; 🔔 bell;
    📣 megaphone; 👑 crown; 🎓 graduation cap; ⌚ watch; ⏱️ stopwatch; ⏲️ timer clock;
    ⏳ hourglass with flowing sand; ☎️ black telephone; ⚒️ hammer and pick; ⚔️ crossed swords;
    ⚕️ staff of aesculapius; ⚖️ scales; ⚗️ alembic; ⚰️ coffin; ⚱️ funeral urn; ⛏️ pick;
    ⛑️ helmet with white cross; ⛓️ chains; ✒️ black nib; 🏵️ rosette; 🏷️ label; 🏺 amphora; 👒 womans hat;
    👓 eyeglasses; 👔 necktie; 👕 t-shirt; 👖 jeans; 👗 dress; 👘 kimono; 👙 bikini; 👚 womans clothes; 👛 purse;
    👜 handbag; 👝 pouch; 👞 mans shoe; 👟 athletic shoe; 👠 high-heeled shoe; 👡 womans sandal; 👢 womans boots;
    💈 barber pole; 💉 syringe; 💋 kiss mark; 💌 love letter; 💍 ring; 💒 wedding; 💣 bomb; 💫 dizzy symbol;
    💮 white flower; 💱 currency exchange; 💲 heavy dollar sign; 💴 banknote with yen sign;
    💵 banknote with dollar sign; 💶 banknote with euro sign; 💷 banknote with pound sign; 💸 money with wings;
    💹 chart with upwards trend and yen sign; 💺 seat; 💼 briefcase; 💽 minidisc; 💿 optical disc; 📀 dvd;
    📂 open file folder; 📃 page with curl; 📆 tear-off calendar; 📇 card index; 📍 round pushpin; 📏 straight ruler;
    📐 triangular ruler; 📑 bookmark tabs; 📒 ledger; 📓 notebook; 📔 notebook with decorative cover; 📕 closed book;
    📖 open book; 📗 green book; 📘 blue book; 📙 orange book; 📛 name badge; 📜 scroll; 📟 pager; 📠 fax machine;
    📡 satellite antenna; 📢 public address loudspeaker; 📤 outbox tray; 📥 inbox tray; 📧 e-mail symbol;
    📨 incoming envelope; 📩 envelope with downwards arrow above; 📪 closed mailbox with lowered flag;
    📫 closed mailbox with raised flag; 📬 open mailbox with raised flag; 📭 open mailbox with lowered flag;
    📮 postbox; 📯 postal horn; 📰 newspaper; 📲 mobile phone with rightwards arrow at left; 📳 vibration mode;
    📴 mobile phone off; 📵 no mobile phones; 📶 antenna with bars; 📸 camera with flash; 📹 video camera; 📻 radio;
    📼 videocassette; 📽️ film projector; 📿 prayer beads; 🔎 right-pointing magnifying glass; 🔏 lock with ink pen;
    🔐 closed lock with key; 🔕 bell with cancellation stroke; 🔖 bookmark; 🔦 electric torch; 🔩 nut and bolt;
    🔪 hocho; 🔫 pistol; 🔭 telescope; 🔮 crystal ball; 🕯️ candle; 🕰️ mantelpiece clock; 🕳️ hole;
    🕶️ dark sunglasses; 🕹️ joystick; 🖇️ linked paperclips; 🖊️ lower left ballpoint pen;
    🖋️ lower left fountain pen; 🖌️ lower left paintbrush; 🖍️ lower left crayon; 🖥️ desktop computer; 🖨️ printer;
    🖱️ three button mouse; 🖲️ trackball; 🖼️ frame with picture; 🗂️ card index dividers; 🗃️ card file box;
    🗄️ file cabinet; 🗒️ spiral note pad; 🗓️ spiral calendar pad; 🗜️ compression; 🗝️ old key;
    🗞️ rolled-up newspaper; 🗡️ dagger knife; 🗨️ left speech bubble; 🗯️ right anger bubble;
    🗳️ ballot box with ballot; 🚪 door; 🚽 toilet; 🚾 water closet; 🚿 shower; 🛀 bath; 🛁 bathtub; 🛋️ couch and lamp;
    🛌 sleeping accommodation; 🛍️ shopping bags; 🛎️ bellhop bell; 🛏️ bed; 🛐 place of worship; 🛑 octagonal sign;
    🛒 shopping trolley; 🛗 elevator; 🛝 playground slide; 🛞 wheel; 🛟 ring buoy; 🛠️ hammer and wrench; 🛡️ shield;
    🛢️ oil drum; 🥻 sari; 🥼 lab coat; 🥽 goggles; 🥾 hiking boot; 🥿 flat shoe; 🦯 probing cane; 🦺 safety vest;
    🦼 motorized wheelchair; 🦽 manual wheelchair; 🧢 billed cap; 🧣 scarf; 🧤 gloves; 🧥 coat; 🧦 socks;
    🧧 red gift envelope; 🧨 firecracker; 🧫 petri dish; 🧬 dna double helix; 🧭 compass; 🧮 abacus;
    🧯 fire extinguisher; 🧰 toolbox; 🧱 brick; 🧲 magnet; 🧴 lotion bottle; 🧵 spool of thread; 🧶 ball of yarn;
    🧷 safety pin; 🧸 teddy bear; 🧺 basket; 🧻 roll of paper; 🧼 bar of soap; 🧽 sponge; 🧾 receipt; 🧿 nazar amulet;
    🩰 ballet shoes; 🩱 one-piece swimsuit; 🩲 briefs; 🩳 shorts; 🩴 thong sandal; 🩸 drop of blood;
    🩹 adhesive bandage; 🩺 stethoscope; 🩻 x-ray; 🩼 crutch; 🪐 ringed planet; 🪑 chair; 🪒 razor; 🪓 axe; 🪔 diya lamp;
    🪕 banjo; 🪖 military helmet; 🪗 accordion; 🪘 long drum; 🪙 coin; 🪚 carpentry saw; 🪛 screwdriver; 🪜 ladder;
    🪝 hook; 🪞 mirror; 🪟 window; 🪠 plunger; 🪡 sewing needle; 🪢 knot; 🪣 bucket; 🪤 mouse trap; 🪥 toothbrush;
    🪦 headstone; 🪧 placard; 🪩 mirror ball; 🪪 identification card; 🪫 low battery; 🪬 hamsa; 🫧 bubbles`],
  [tc("emoji category", "Symbols"), /* untranslated */ `
    ❤️ heart, love; 🧡 orange heart; 💛 yellow heart; 💚 green heart; 💙 blue heart; 💜 purple heart; 🖤 black heart;
    💔 broken heart; 💕 two hearts; 💯 hundred, 100; ✅ check mark, done; ❌ cross mark; ❓ question mark;
    ❗ exclamation mark; ⚠️ warning; 🚫 prohibited; ⛔ no entry; ➕ plus; ➖ minus; ➡️ arrow right; ⬅️ arrow left;
    ⬆️ arrow up; ⬇️ arrow down; 🔁 repeat; ♻️ recycle; 🆗 ok; 🆕 new; 🆘 sos; 🔴 red circle; 🟠 orange circle;
    🟡 yellow circle; 🟢 green circle; 🔵 blue circle; ⚫ black circle; ⚪ white circle; 💬 speech balloon;
    💭 thought balloon; 💤 sleeping; 💥 boom; 🏁 chequered flag; 🚩 red flag; ‼️ double exclamation mark;
    ⁉️ exclamation question mark; ™️ trade mark sign; ℹ️ information source; ↔️ left right arrow;
    ↕️ up down arrow; ↖️ north west arrow; ↗️ north east arrow; ↘️ south east arrow; ↙️ south west arrow;
    ↩️ leftwards arrow with hook; ↪️ rightwards arrow with hook; ⏏️ eject symbol;
    ⏩ black right-pointing double triangle; ⏪ black left-pointing double triangle;
    ⏫ black up-pointing double triangle; ⏬ black down-pointing double triangle;
    ⏭️ black right-pointing double triangle with vertical bar;
    ⏮️ black left-pointing double triangle with vertical bar;
    ⏯️ black right-pointing triangle with double vertical bar; ⏸️ double vertical bar; ⏹️ black square for stop;
    ⏺️ black circle for record; Ⓜ️ circled latin capital letter m; ▪️ black small square; ▫️ white small square;
    ▶️ black right-pointing triangle; ◀️ black left-pointing triangle; ◻️ white medium square;
    ◼️ black medium square; ◽ white medium small square; ◾ black medium small square; ☑️ ballot box with check;
    ☢️ radioactive sign; ☣️ biohazard sign; ☦️ orthodox cross; ☪️ star and crescent; ☮️ peace symbol;
    ☯️ yin yang; ☸️ wheel of dharma; ♀️ female sign; ♂️ male sign; ♈ aries; ♉ taurus; ♊ gemini; ♋ cancer; ♌ leo;
    ♍ virgo; ♎ libra; ♏ scorpius; ♐ sagittarius; ♑ capricorn; ♒ aquarius; ♓ pisces; ♨️ hot springs;
    ♾️ permanent paper sign; ♿ wheelchair symbol; ⚛️ atom symbol; ⚜️ fleur-de-lis;
    ⚧️ male with stroke and male and female sign; ⛎ ophiuchus; ✔️ heavy check mark; ✖️ heavy multiplication x;
    ✝️ latin cross; ✡️ star of david; ✳️ eight spoked asterisk; ✴️ eight pointed black star; ❇️ sparkle;
    ❎ negative squared cross mark; ❔ white question mark ornament; ❕ white exclamation mark ornament;
    ❣️ heavy heart exclamation mark ornament; ➗ heavy division sign; ➰ curly loop; ➿ double curly loop;
    ⤴️ arrow pointing rightwards then curving upwards; ⤵️ arrow pointing rightwards then curving downwards;
    ⬛ black large square; ⬜ white large square; ⭕ heavy large circle; 〰️ wavy dash; 〽️ part alternation mark;
    ㊗️ circled ideograph congratulation; ㊙️ circled ideograph secret;
    🅰️ negative squared latin capital letter a; 🅱️ negative squared latin capital letter b;
    🅾️ negative squared latin capital letter o; 🅿️ negative squared latin capital letter p;
    🆎 negative squared ab; 🆑 squared cl; 🆒 squared cool; 🆓 squared free; 🆔 squared id; 🆖 squared ng;
    🆙 squared up with exclamation mark; 🆚 squared vs; 🈁 squared katakana koko; 🈂️ squared katakana sa;
    🉐 circled ideograph advantage; 🉑 circled ideograph accept; 🏳️ waving white flag; 🏴 waving black flag;
    💓 beating heart; 💖 sparkling heart; 💗 growing heart; 💘 heart with arrow; 💝 heart with ribbon;
    💞 revolving hearts; 💟 heart decoration; 💠 diamond shape with a dot inside; 💢 anger symbol;
    🔀 twisted rightwards arrows;
    🔂 clockwise rightwards and leftwards open circle arrows with circled one overlay;
    🔃 clockwise downwards and upwards open circle arrows;
    🔄 anticlockwise downwards and upwards open circle arrows; 🔅 low brightness symbol; 🔆 high brightness symbol;
    🔇 speaker with cancellation stroke; 🔈 speaker; 🔉 speaker with one sound wave;
    🔊 speaker with three sound waves; 🔘 radio button; 🔙 back with leftwards arrow above;
    🔚 end with leftwards arrow above; 🔛 on with exclamation mark with left right arrow above;
    🔜 soon with rightwards arrow above; 🔝 top with upwards arrow above; 🔞 no one under eighteen symbol;
    🔟 keycap ten; 🔠 input symbol for latin capital letters; 🔡 input symbol for latin small letters;
    🔢 input symbol for numbers; 🔣 input symbol for symbols; 🔤 input symbol for latin letters;
    🔯 six pointed star with middle dot; 🔰 japanese symbol for beginner; 🔱 trident emblem; 🔲 black square button;
    🔳 white square button; 🔶 large orange diamond; 🔷 large blue diamond; 🔸 small orange diamond;
    🔹 small blue diamond; 🔺 up-pointing red triangle; 🔻 down-pointing red triangle;
    🔼 up-pointing small red triangle; 🔽 down-pointing small red triangle; 🕉️ om symbol;
    🕎 menorah with nine branches; 🕐 clock face one oclock; 🕑 clock face two oclock; 🕒 clock face three oclock;
    🕓 clock face four oclock; 🕔 clock face five oclock; 🕕 clock face six oclock; 🕖 clock face seven oclock;
    🕗 clock face eight oclock; 🕘 clock face nine oclock; 🕙 clock face ten oclock; 🕚 clock face eleven oclock;
    🕛 clock face twelve oclock; 🚬 smoking symbol; 🚭 no smoking symbol; 🚮 put litter in its place symbol;
    🚯 do not litter symbol; 🚰 potable water symbol; 🚱 non-potable water symbol; 🚳 no bicycles; 🚷 no pedestrians;
    🚸 children crossing; 🚹 mens symbol; 🚺 womens symbol; 🚻 restroom; 🚼 baby symbol; 🛂 passport control;
    🛃 customs; 🛄 baggage claim; 🛅 left luggage; 🟣 large purple circle; 🟤 large brown circle; 🟥 large red square;
    🟦 large blue square; 🟧 large orange square; 🟨 large yellow square; 🟩 large green square;
    🟪 large purple square; 🟫 large brown square; 🟰 heavy equals sign; 🤍 white heart; 🤎 brown heart;
    0️⃣ zero, keycap 0; 1️⃣ one, keycap 1; 2️⃣ two, keycap 2; 3️⃣ three, keycap 3; 4️⃣ four, keycap 4;
    5️⃣ five, keycap 5; 6️⃣ six, keycap 6; 7️⃣ seven, keycap 7; 8️⃣ eight, keycap 8; 9️⃣ nine, keycap 9;
    🏳️‍🌈 rainbow flag, pride; 🏳️‍⚧️ transgender flag; 🏴‍☠️ pirate flag; ❤️‍🔥 heart on fire`],
];

// The regions that have a flag. The browser knows their names.
export const REGIONS = /* untranslated */ `
  AD AE AF AG AI AL AM AO AQ AR AS AT AU AW AX AZ BA BB BD BE BF BG BH BI BJ BL BM BN BO BQ BR BS BT BV BW BY BZ CA
  CC CD CF CG CH CI CK CL CM CN CO CR CU CV CW CX CY CZ DE DJ DK DM DO DZ EC EE EG EH ER ES ET EU FI FJ FK FM FO FR
  GA GB GD GE GF GG GH GI GL GM GN GP GQ GR GS GT GU GW GY HK HM HN HR HT HU ID IE IL IM IN IO IQ IR IS IT JE JM JO
  JP KE KG KH KI KM KN KP KR KW KY KZ LA LB LC LI LK LR LS LT LU LV LY MA MC MD ME MF MG MH MK ML MM MN MO MP MQ MR
  MS MT MU MV MW MX MY MZ NA NC NE NF NG NI NL NO NP NR NU NZ OM PA PE PF PG PH PK PL PM PN PR PS PT PW PY QA RE RO
  RS RU RW SA SB SC SD SE SG SH SI SJ SK SL SM SN SO SR SS ST SV SX SY SZ TC TD TF TG TH TJ TK TL TM TN TO TR TT TV
  TW TZ UA UG UM UN US UY UZ VA VC VE VG VI VN VU WF WS XK YE YT ZA ZM ZW`;
