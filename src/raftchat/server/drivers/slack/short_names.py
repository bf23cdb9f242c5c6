"""Slack's name of an emoji. `chat/conversation/emoji_names.py` has the other direction."""

from __future__ import annotations

import re
from functools import cache, lru_cache

import emoji

from raftchat.chat.conversation.emoji_names import emoji_of, usual_form
from raftchat.chat.team.emoji import name_in

_TONE = re.compile("[\U0001f3fb-\U0001f3ff]")
_FLAG = re.compile("[🇦-🇿]{2}")
_DIFFERENT = """
+1 -1 admission_tickets airplane_departure bald_person ballot_box_with_ballot barely_sunny beach_with_umbrella
black_bird black_left_pointing_double_triangle_with_vertical_bar blond-haired-man blond-haired-woman breast-feeding
briefs camera_with_flash cheese_wedge cn curly_haired_person de dolphin drum_with_drumsticks e-mail egg eject email es
exclamation eye-in-speech-bubble face_palm face_vomiting face_with_cowboy_hat face_with_hand_over_mouth
face_with_monocle face_with_raised_eyebrow face_with_rolling_eyes face_with_symbols_on_mouth facepunch female-artist
female-astronaut female-construction-worker female-cook female-detective female-doctor female-factory-worker
female-farmer female-firefighter female-guard female-judge female-mechanic female-office-worker female-pilot
female-police-officer female-scientist female-singer female-student female-teacher female-technologist female_elf
female_fairy female_genie female_mage female_superhero female_supervillain female_vampire female_zombie fencer
film_frames first_place_medal flag-england flag-sark flag-scotland flag-wales fr gb giraffe_face glass_of_milk golfer
gorilla handball hankey heavy_heart_exclamation_mark_ornament hugging_face i_love_you_hand_sign information_desk_person
it jp juggling keycap_star keycap_ten kiwifruit knife_fork_plate kr ladybug large_blue_square large_brown_circle
large_brown_square large_green_circle large_green_square large_orange_circle large_orange_square large_purple_circle
large_purple_square large_red_square large_yellow_circle large_yellow_square laughing left-facing_fist lightning
linked_paperclips male-artist male-astronaut male-construction-worker male-cook male-detective male-doctor
male-factory-worker male-farmer male-firefighter male-guard male-judge male-mechanic male-office-worker male-pilot
male-police-officer male-scientist male-singer male-student male-teacher male-technologist male_elf male_fairy
male_genie male_mage male_superhero male_supervillain male_vampire male_zombie man-biking man-bouncing-ball man-bowing
man-boy man-boy-boy man-cartwheeling man-facepalming man-frowning man-gesturing-no man-gesturing-ok man-getting-haircut
man-getting-massage man-girl man-girl-boy man-girl-girl man-golfing man-heart-man man-juggling man-kiss-man
man-lifting-weights man-man-boy man-man-boy-boy man-man-girl man-man-girl-boy man-man-girl-girl man-mountain-biking
man-playing-handball man-playing-water-polo man-pouting man-raising-hand man-rowing-boat man-running man-shrugging
man-surfing man-swimming man-tipping-hand man-walking man-wearing-turban man-woman-boy man-woman-boy-boy man-woman-girl
man-woman-girl-boy man-woman-girl-girl man-wrestling man_and_woman_holding_hands man_climbing
man_in_business_suit_levitating man_in_lotus_position man_in_steamy_room man_kneeling man_standing man_with_beard
mate_drink medal memo men-with-bunny-ears-partying middle_finger mostly_sunny non-potable_water octagonal_sign
one-piece_swimsuit partly_sunny_rain person_climbing person_doing_cartwheel person_frowning person_in_lotus_position
person_in_steamy_room person_with_ball person_with_blond_hair person_with_headscarf person_with_pouting_face rain_cloud
rainbow-flag red_haired_person right-facing_fist robot_face rolling_on_the_floor_laughing ru satellite scooter
second_place_medal shirt shopping_bags shopping_trolley sleeping_accommodation smiling_face_with_3_hearts
snow_capped_mountain snow_cloud snowman spock-hand sports_medal star-struck tangerine the_horns thinking_face
third_place_medal tornado umbrella umbrella_on_ground us weight_lifter white_haired_person woman-biking
woman-bouncing-ball woman-bowing woman-boy woman-boy-boy woman-cartwheeling woman-facepalming woman-frowning
woman-gesturing-no woman-gesturing-ok woman-getting-haircut woman-getting-massage woman-girl woman-girl-boy
woman-girl-girl woman-golfing woman-heart-man woman-heart-woman woman-juggling woman-kiss-man woman-kiss-woman
woman-lifting-weights woman-mountain-biking woman-playing-handball woman-playing-water-polo woman-pouting
woman-raising-hand woman-rowing-boat woman-running woman-shrugging woman-surfing woman-swimming woman-tipping-hand
woman-walking woman-wearing-turban woman-woman-boy woman-woman-boy-boy woman-woman-girl woman-woman-girl-boy
woman-woman-girl-girl woman-wrestling woman_climbing woman_in_lotus_position woman_in_steamy_room woman_kneeling
woman_standing woman_with_beard woman_with_veil womans_flat_shoe women-with-bunny-ears-partying wrestlers x-ray yo-yo
zebra_face
"""
"""Slack's names where the library's first one is another, by the package emoji-datasource 16.0."""


@cache
def _different() -> dict[str | None, str]:
    return {emoji_of(name): name for name in _DIFFERENT.split()}


@lru_cache(maxsize=4096)
def emoji_name(char: str) -> str:
    """Such as `tada` or `+1::skin-tone-2`. One without a name stays a character, which `reactions.add` takes too."""
    if (own := name_in(char)) is not None:
        return own
    plain = usual_form(_TONE.sub("", char))
    tone = f"::skin-tone-{ord(found[0]) - 0x1F3FB + 2}" if (found := _TONE.search(char)) else ""
    flag = "flag-" + "".join(chr(ord(each) - ord("🇦") + ord("a")) for each in plain) if _FLAG.fullmatch(plain) else ""
    about = emoji.EMOJI_DATA.get(plain, {})
    known = _different().get(plain, flag), *about.get("alias", ()), about.get("en", "")
    names = (name.strip(":").lower() + tone for name in known)
    return next((name for name in names if name.isascii() and emoji_of(name) == usual_form(char)), char)
