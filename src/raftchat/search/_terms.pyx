"""Turns a post, an edit or the text of a file into its terms: one string, with a space before and after each term.

` :rgeneral :uzoe hello world : ` is a post of Zoe in `general`. A word, a phrase and a prefix are all substrings of it.
Terms that are no words begin with a colon (docs/dev/log-format.md). A lone colon ends a text, so no phrase spans two.
After a text's words come its other spellings: those of programmers (`spelling.py`), and words without their signs.

Python twin: `search/folding.py`.
"""

from libc.stdint cimport uint8_t, uint32_t, uint64_t
from libc.stdlib cimport free, malloc
from libc.string cimport memchr, memcmp, memcpy, strlen, strncasecmp

from raftchat.log.kept cimport KIND_FILE_TEXT_
from raftchat.log.record cimport HEADER_BYTES, KIND_EDIT_

from raftchat.search.folding import BREAK, JOIN, fold

cdef extern from * nogil:
    """
    #define load_acquire(place) __atomic_load_n(place, __ATOMIC_ACQUIRE)
    #define store_release(place, value) __atomic_store_n(place, value, __ATOMIC_RELEASE)
    """
    uint8_t load_acquire(uint8_t *place)
    void store_release(uint8_t *place, uint8_t value)

cdef enum:
    CHARACTERS = 0x40000                # the planes above have no letters
    FOLDED_MAX = 14
    GROWTH = 24                         # two bytes may become FOLDED_MAX, and again in each other spelling
    SLACK_BYTES = 128
    SPACE_IN_NAME = 1

cdef enum:
    UNKNOWN, LETTERS, SEPARATOR, MIXED

cdef struct Folded:
    char text[FOLDED_MAX]
    uint8_t size
    uint8_t kind

cdef struct Text:
    const char *data
    size_t size

# Filled as characters are met: all of them would delay every start by a second.
cdef Folded FOLDED[CHARACTERS]


# Folding

cdef void fill_folded(uint32_t character) noexcept with gil:
    cdef Folded *folded = &FOLDED[character]
    text = fold(chr(character))
    if len(text.encode()) > FOLDED_MAX:
        text = BREAK + chr(character) + BREAK
    cdef bytes encoded = text.encode()
    cdef uint8_t kind = SEPARATOR if text == BREAK else MIXED if BREAK in text or JOIN in text else LETTERS
    memcpy(folded.text, <const char *>encoded, len(encoded))
    folded.size = len(encoded)
    store_release(&folded.kind, kind)


cdef uint32_t ascii_character
for ascii_character in range(128):
    fill_folded(ascii_character)


cdef inline const Folded *next_folded(Text text, size_t *at) noexcept nogil:
    """Decode one character of UTF-8, and advance."""
    cdef uint32_t character = <uint8_t>text.data[at[0]]
    cdef int following
    at[0] += 1
    if character < 0x80:
        return &FOLDED[character]
    following = 1 + (character >= 0xE0) + (character >= 0xF0)
    if at[0] + following > text.size:
        return &FOLDED[32]
    character &= 0x3F >> following
    while following:
        character = character << 6 | (text.data[at[0]] & 0x3F)
        at[0] += 1
        following -= 1
    if character >= CHARACTERS or 0xD800 <= character < 0xE000:
        return &FOLDED[32]
    if load_acquire(&FOLDED[character].kind) == UNKNOWN:
        fill_folded(character)
    return &FOLDED[character]


cdef inline char *put_folded(char *end, const Folded *folded, const char *start) noexcept nogil:
    """Returns the new end. `start`: where this text's terms begin."""
    cdef int at
    if folded.kind == LETTERS:
        memcpy(end, folded, sizeof(Folded))
        return end + folded.size
    for at in range(folded.size):
        if folded.text[at] == c'\b':
            end -= end > start and end[-1] == c' '
        elif folded.text[at] != c' ' or end[-1] != c' ':
            end[0] = folded.text[at]
            end += 1
    return end


# Writing terms

cdef bint begin(Terms *terms, size_t source_bytes) noexcept nogil:
    """Make space for the terms of so many bytes. False: no memory."""
    cdef size_t needed = (GROWTH + 2) * source_bytes + SLACK_BYTES
    if needed > terms.capacity:
        free(terms.data)
        terms.data = <char *>malloc(needed)
        terms.capacity = needed if terms.data != NULL else 0
        if terms.data == NULL:
            return False
    terms.unescaped = terms.data + needed - source_bytes
    terms.decoded = terms.unescaped - source_bytes
    terms.data[0] = c' '
    terms.size = 1
    return True


cdef inline void put(Terms *terms, const char *literal) noexcept nogil:
    memcpy(terms.data + terms.size, literal, strlen(literal))
    terms.size += strlen(literal)


cdef inline uint64_t in_range(uint64_t ascii, uint8_t first, uint8_t last) noexcept nogil:
    """The top bit of each byte that is in the range."""
    return (ascii + EACH_BYTE * (0x80 - first)) & ~(ascii + EACH_BYTE * (0x7F - last)) & TOP_BITS


cdef inline char *put_ascii(char *end, uint64_t ascii, size_t size) noexcept nogil:
    """Does what `put_folded` does, for up to eight characters at once. Returns the new end."""
    cdef uint64_t lower = ascii | (EACH_BYTE * 0x20)
    cdef uint64_t kept = in_range(lower, c'a', c'z') | in_range(ascii, c'0', c'9')
    cdef uint64_t folded = lower & (((kept >> 7) * 0xFF) | (EACH_BYTE * c' '))
    cdef uint64_t spaces = (kept ^ TOP_BITS) & (~0ULL >> (64 - 8 * size))
    cdef uint64_t repeated = spaces & ((spaces << 8) | ((end[-1] == c' ') << 7)), before
    while repeated:                     # Drop the first space that follows another.
        before = (repeated ^ (repeated - 1)) >> 8
        folded = (folded & before) | ((folded >> 8) & ~before)
        repeated = (repeated & (repeated - 1)) >> 8
        size -= 1
    memcpy(end, &folded, 8)
    return end + size


cdef inline uint64_t bytes_at(Text text, size_t at) noexcept nogil:
    """The next eight. Those after the end are no ASCII."""
    cdef uint64_t eight = ~0ULL
    cdef size_t number
    if at + 8 <= text.size:
        memcpy(&eight, text.data + at, 8)
    else:
        for number in range(text.size, at, -1):
            eight = eight << 8 | <uint8_t>text.data[number - 1]
    return eight


cdef void put_words(Terms *terms, Text text) noexcept nogil:
    cdef char *start = terms.data + terms.size
    cdef char *end = start
    cdef size_t at = 0, size
    cdef uint64_t eight
    while at < text.size:
        # A lone ASCII character is mostly the space between two words of another script.
        if at + 1 == text.size or (text.data[at] | text.data[at + 1]) & 0x80:
            end = put_folded(end, next_folded(text, &at), start)
            continue
        eight = bytes_at(text, at)
        if eight & TOP_BITS:
            size = trailing_zeros(eight & TOP_BITS) // 8
            end = put_ascii(end, eight & ~TOP_BITS, size)
            at += size
        else:
            end = put_ascii(end, eight, 8)
            at += 8
    terms.size = put_folded(end, &FOLDED[32], start) - terms.data


cdef void put_field(Terms *terms, const char *field, Text name, bint folds) noexcept nogil:
    """One term. Punctuation stays even if the name is folded: it distinguishes names."""
    cdef const Folded *folded
    cdef size_t at = 0, before, size
    put(terms, field)
    cdef char *start = terms.data + terms.size
    cdef char *end = start
    while at < name.size:
        before = at
        folded = next_folded(name, &at)
        if folds and folded.kind != SEPARATOR:
            end = put_folded(end, folded, start)
        else:
            for size in range(before, at):
                end[0] = name.data[size]
                end += 1
    size = end - start
    for at in range(size):
        if <uint8_t>start[at] <= 32:
            start[at] = SPACE_IN_NAME
    terms.size += size
    put(terms, b" ")


cdef bint has_link(Text text) noexcept nogil:
    cdef const char *end = text.data + text.size
    cdef const char *at = <const char *>memchr(text.data, c':', text.size)
    while at != NULL and end - at > 3:
        if at[1] == c'/' and at[2] == c'/' and (
            (at - text.data >= 4 and strncasecmp(at - 4, b"http", 4) == 0)
            or (at - text.data >= 5 and strncasecmp(at - 5, b"https", 5) == 0)
        ):
            return True
        at = <const char *>memchr(at + 1, c':', end - at - 1)
    return False


# Single bytes

cdef inline char byte_at(Text text, size_t at) noexcept nogil:
    """A line feed outside the text, on either side."""
    return text.data[at] if at < text.size else c'\n'


cdef inline bint is_letter(char byte) noexcept nogil:
    return c'a' <= (byte | 0x20) <= c'z'


cdef inline bint is_digit(char byte) noexcept nogil:
    return c'0' <= byte <= c'9'


cdef inline bint is_alphanumeric(char byte) noexcept nogil:
    return is_letter(byte) or is_digit(byte)


cdef inline bint is_space(char byte) noexcept nogil:
    return <uint8_t>byte <= 32


# Words and numbers that others write without their signs: Wi-Fi, O'Neil, U.S., 1,250

cdef enum:
    NO_JOINT, HYPHEN, APOSTROPHE, DOT, COMMA, GAP

cdef enum:
    PIECES_MAX = 5
    HYPHENATED_MAX = 4                  # pieces; more are an address or an ID
    JOINED_MAX = 24                     # characters
    PHONE_DIGITS_MIN = 7                # "10-20" is a range, and not 1020

# The letters and digits between two signs.
cdef struct Piece:
    size_t start, end
    size_t characters
    size_t digits                       # the digits at its beginning
    char first, last                    # the first and last byte of its folded text
    int joint                           # the sign after it
    size_t following                    # where that sign ends

# A part of a text that is also read without the signs before `joined_end`. A number's decimals lie after that.
cdef struct Span:
    size_t start, joined_end, end

cdef struct Joined:
    Span spans[PIECES_MAX]
    int count
    size_t end                          # The signs before this need no further look.


cdef inline int joint_of(uint32_t character) noexcept nogil:
    if character in (c'-', 0x2010, 0x2011):
        return HYPHEN
    if character in (c"'", 0x2BB, 0x2BC, 0x2019):
        return APOSTROPHE
    if character in (c'.', 0x66B):
        return DOT
    if character in (c',', 0x60C, 0x66C):
        return COMMA
    return GAP if character in (c' ', c'_', 0xA0, 0x2009, 0x202F) else NO_JOINT


cdef Piece piece_at(Text text, size_t at) noexcept nogil:
    cdef Piece piece = Piece(at, at, 0, 0, 0, 0, NO_JOINT, at)
    cdef const Folded *folded
    while piece.following < text.size:
        folded = next_folded(text, &piece.following)
        if folded.kind != LETTERS:
            piece.joint = joint_of(folded - FOLDED)
            break
        piece.end = piece.following
        if folded.size:
            piece.last = folded.text[folded.size - 1]
            piece.first = piece.first if piece.characters else folded.text[0]
            piece.digits += piece.digits == piece.characters and is_digit(piece.last)
            piece.characters += 1
    return piece


cdef size_t start_of_piece(Text text, size_t end) noexcept nogil:
    cdef size_t start, at
    while end:
        start = end - 1
        while start and text.data[start] & 0xC0 == 0x80 and end - start < 4:
            start -= 1
        at = start
        if next_folded(text, &at).kind != LETTERS or at != end:
            break
        end = start
    return end


cdef inline void add_span(Joined *joined, size_t start, size_t joined_end, size_t end) noexcept nogil:
    joined.spans[joined.count] = Span(start, joined_end, end)
    joined.count += 1


cdef void join_number(Joined *joined, Text text, Piece first) noexcept nogil:
    """Add the span of a number in groups of three digits. In India, groups of two come before the last: 1,25,000."""
    cdef Piece last = first, piece
    cdef size_t digits = first.digits, threes = 0
    cdef bint is_number = first.digits <= 3 and first.first != c'0' and not (
        is_digit(byte_at(text, first.start - 2)) and byte_at(text, first.start - 1) in b".,:'"
    )
    while last.joint == first.joint and last.digits == last.characters:
        piece = piece_at(text, last.following)
        # Only a space may also stand between two numbers.
        if not piece.digits or (first.joint == GAP and not (is_number and piece.digits == 3)):
            break
        threes += piece.digits == 3
        is_number &= piece.digits == 3 or (piece.digits == 2 and first.joint == COMMA and not threes)
        digits += piece.characters
        last = piece
    joined.end = last.end
    if is_number and threes and digits <= JOINED_MAX:
        if last.joint == DOT or last.joint == COMMA:
            piece = piece_at(text, last.following)
            joined.end = piece.end if piece.digits else last.end
        add_span(joined, first.start, last.end, joined.end)


cdef void join_hyphenated(Joined *joined, const Piece *pieces, int count) noexcept nogil:
    """Add the span of a hyphenated word, and one for each short piece with the next: "E-Mail-Adresse" has "email"."""
    cdef size_t digits = 0, characters = 0
    cdef bint do_digits_meet = False
    cdef int at
    for at in range(count):
        digits += pieces[at].digits
        characters += pieces[at].characters
        do_digits_meet |= at > 0 and is_digit(pieces[at - 1].last) and pieces[at].digits > 0
    if not do_digits_meet or PHONE_DIGITS_MIN <= digits == characters:
        if characters <= JOINED_MAX:
            add_span(joined, pieces[0].start, pieces[count - 1].end, pieces[count - 1].end)
    for at in range(count - 1 if count > 2 else 0):
        if pieces[at].characters <= 2 and not is_digit(pieces[at].last) and pieces[at + 1].characters < JOINED_MAX:
            add_span(joined, pieces[at].start, pieces[at + 1].end, pieces[at + 1].end)


cdef inline bint piece_is(Text text, const Piece *piece, const char *word) noexcept nogil:
    cdef size_t size = strlen(word)
    return piece.end - piece.start == size and strncasecmp(text.data + piece.start, word, size) == 0


cdef inline bint is_capital(char byte) noexcept nogil:
    return c'A' <= byte <= c'Z'


cdef bint is_contraction(Text text, const Piece *head, const Piece *tail) noexcept nogil:
    """Whether an apostrophe parts two words that must not be joined: "she'll" is no shell, and "d'une" no dune."""
    if tail.characters == 1 and tail.first in b"dms":
        return tail.first != c's' or head.characters < 4
    if piece_is(text, tail, b"ll") or piece_is(text, tail, b"re") or piece_is(text, tail, b"ve"):
        return True
    if (head.characters == 1 and head.first in b"cdjlmnst") or piece_is(text, head, b"qu"):
        return not is_capital(text.data[tail.start])
    return False


cdef bint is_abbreviation(Text text, const Piece *pieces, int count) noexcept nogil:
    """Whether dots join these pieces: "e.g." and "Ph.D.", but not "t.co". Node.js counts too."""
    cdef int at
    if count == 2 and piece_is(text, &pieces[1], b"js"):
        return True
    for at in range(count):
        if pieces[at].characters > 2 or is_digit(pieces[at].first) or is_digit(pieces[at].last):
            return False
        if pieces[at].characters == 2 and c'a' <= text.data[pieces[at].start] <= c'z':
            return False
    return True


cdef inline bint may_join(Text text, size_t at) noexcept nogil:
    """Whether the sign at `at` may join two pieces. The bytes around it rule out most, such as an address's dots."""
    cdef char sign = text.data[at], before = byte_at(text, at - 1)
    if sign == c' ' or sign == c'_':
        return is_digit(before)
    if sign & 0x80 or before & 0x80 or is_digit(before):
        return True
    if sign == c'.' and is_letter(byte_at(text, at - 2)) and is_letter(byte_at(text, at - 3)):
        return byte_at(text, at + 1) | 0x20 == c'j' and byte_at(text, at + 2) | 0x20 == c's'
    return is_letter(before) and sign != c','


cdef void find_joined(Joined *joined, Text text, size_t sign) noexcept nogil:
    """Replace `joined` by the spans of the word or number that has its first sign at `sign`, if there is one."""
    cdef Piece pieces[PIECES_MAX + 1]
    cdef size_t characters
    cdef int count = 1, joint
    joined.count = 0
    pieces[0] = piece_at(text, start_of_piece(text, sign))
    joint, characters = pieces[0].joint, pieces[0].characters
    joined.end = pieces[0].end
    if not characters or joint == NO_JOINT:
        return
    if joint != HYPHEN and pieces[0].digits == characters:
        join_number(joined, text, pieces[0])
        return
    if joint == COMMA or joint == GAP:
        return
    cdef Piece piece = pieces[0]
    while piece.joint == joint:
        piece = piece_at(text, piece.following)
        if not piece.characters:
            break
        pieces[min(count, <int>PIECES_MAX)], joined.end = piece, piece.end
        characters += piece.characters
        count += 1
    if count == 1 or count > (HYPHENATED_MAX if joint == HYPHEN else PIECES_MAX):
        return
    if joint == HYPHEN:
        join_hyphenated(joined, pieces, count)
    elif characters <= JOINED_MAX and (
        is_abbreviation(text, pieces, count) if joint == DOT else not is_contraction(text, &pieces[0], &pieces[1])
    ):
        add_span(joined, pieces[0].start, joined.end, joined.end)


cdef void put_span(Terms *terms, Text text, Span span) noexcept nogil:
    cdef char *start = terms.data + terms.size
    cdef char *end = start
    cdef const Folded *folded
    cdef size_t at = span.start
    while at < span.end:
        folded = next_folded(text, &at)
        if folded.kind == LETTERS or at > span.joined_end:
            end = put_folded(end, folded, start)
    terms.size = put_folded(end, &FOLDED[32], start) - terms.data


cdef inline uint64_t possible_joints(uint64_t eight, uint64_t following) noexcept nogil:
    """The top bit of each byte that may begin a sign inside a word or number. `following`: one byte further on."""
    cdef uint64_t ascii = eight & ~TOP_BITS, after = following & ~TOP_BITS
    cdef uint64_t found = ~eight & (
        (in_range(ascii, c',', c'.') | in_range(ascii, c"'", c"'")) & (in_range(after, 33, 127) | following)
        | (in_range(ascii, c' ', c' ') | in_range(ascii, c'_', c'_')) & in_range(after, c'0', c'9') & ~following
    )
    if eight & TOP_BITS:
        # The first bytes of the other joints are C2, CA and E2, and D8 or D9 before 8C or AC.
        found |= eight & (
            in_range(ascii & EACH_BYTE * 0x57, 0x42, 0x42)
            | in_range(ascii, 0x58, 0x59) & in_range(after & EACH_BYTE * 0x1F, 0x0C, 0x0C)
        )
    return found


# Words as programmers write them

cdef inline int digit_value(char byte) noexcept nogil:
    """Negative unless it is hexadecimal."""
    return byte - c'0' if is_digit(byte) else (byte | 0x20) - c'a' + 10 if c'a' <= (byte | 0x20) <= c'f' else -256


cdef inline int encoded_byte(Text text, size_t at) noexcept nogil:
    """32 for `%20`. Negative if there is nothing of the kind."""
    if text.data[at] != c'%':
        return -1
    return digit_value(byte_at(text, at + 1)) * 16 + digit_value(byte_at(text, at + 2))


cdef void put_signed(Terms *terms, Text text, size_t start, size_t end) noexcept nogil:
    """One term of the signs between `start` and `end`, and of the word before them or else after them."""
    if text.data[start] == c'+' or text.data[start] == c'#':
        while is_alphanumeric(byte_at(text, start - 1)):
            start -= 1
    else:
        while is_alphanumeric(byte_at(text, end)):
            end += 1
    put_field(terms, b":s", Text(text.data + start, end - start), True)


cdef size_t put_version(Terms *terms, Text text, size_t dot) noexcept nogil:
    """The numbers of `v1.2.3` or `go1.22` as a text of their own. Returns where they end."""
    cdef size_t start = dot, end = dot
    while is_digit(byte_at(text, start - 1)):
        start -= 1
    while is_digit(byte_at(text, end)) or byte_at(text, end) == c'.':
        end += 1
    if is_letter(byte_at(text, start - 1)):
        put_words(terms, Text(text.data + start, end - start))
        put(terms, b": ")
    return end


cdef size_t put_decoded(Terms *terms, Text text, size_t at) noexcept nogil:
    """All between the spaces around `at`, percent-decoded, as a text of its own. Returns where it ends."""
    cdef size_t size = 0
    cdef int byte
    while not is_space(byte_at(text, at - 1)):
        at -= 1
    while not is_space(byte_at(text, at)):
        byte = encoded_byte(text, at)
        terms.decoded[size] = text.data[at] if byte < 0 else <char>byte
        size += 1
        at += 1 if byte < 0 else 3
    put_words(terms, Text(terms.decoded, size))
    put(terms, b": ")
    return at


cdef inline void put_if_signed(Terms *terms, Text text, size_t at) noexcept nogil:
    cdef char sign = text.data[at], before = byte_at(text, at - 1), after = byte_at(text, at + 1)
    if sign == c'+':
        if after == c'+' and is_alphanumeric(before):
            put_signed(terms, text, at, at + 2)
    elif sign == c'#':
        if is_letter(before) and not is_alphanumeric(byte_at(text, at - 2)) and not is_letter(after):
            put_signed(terms, text, at, at + 1)
    elif sign == c'.' or sign == c'$':
        if is_letter(after):
            put_signed(terms, text, at, at + 1)
    elif sign == c'-' and after == c'-':
        if is_letter(byte_at(text, at + 2)):
            put_signed(terms, text, at, at + 2)
    # An option follows a command. At the beginning of a line, the dash is a bullet.
    elif sign == c'-' and is_alphanumeric(after) and before == c' ' and not is_space(byte_at(text, at - 2)):
        put_signed(terms, text, at, at + 1)


cdef inline uint64_t joints_at(Text text, size_t first, uint64_t eight) noexcept nogil:
    return possible_joints(eight, eight >> 8 | <uint64_t><uint8_t>byte_at(text, first + 8) << 56)


cdef void put_spellings(Terms *terms, Text text) noexcept nogil:
    """Python twin: `search/spelling.py`."""
    cdef size_t first, at, version_end = 0, decoded_end = 0
    cdef uint64_t eight, ascii, signs, joints
    cdef Joined joined
    cdef int number
    joined.end = 0
    for first in range(0, text.size, 8):
        eight = bytes_at(text, first)
        ascii = eight & ~TOP_BITS
        if not (in_range(ascii, c'#', c'9') | eight & TOP_BITS):
            continue                    # Most of a text. A space is a joint only between digits.
        joints = joints_at(text, first, eight)
        signs = (in_range(ascii, c'#', c'%') | in_range(ascii, c'+', c'+')) & ~eight | joints
        while signs:
            at = first + trailing_zeros(signs) // 8
            if joints & signs & -signs and at >= joined.end and may_join(text, at):
                find_joined(&joined, text, at)
                for number in range(joined.count):
                    put_span(terms, text, joined.spans[number])
                    put(terms, b": ")
            signs &= signs - 1
            if text.data[at] == c'%':
                if at >= decoded_end and encoded_byte(text, at) >= 0:
                    decoded_end = put_decoded(terms, text, at)
            elif text.data[at] == c'.' and is_digit(byte_at(text, at + 1)):
                if at >= version_end and is_digit(byte_at(text, at - 1)):
                    version_end = put_version(terms, text, at)
            else:
                put_if_signed(terms, text, at)


# Reading JSON. Workers wrote it, so it is not validated; but no input leads outside the buffers.

cdef Text string_at(const char *start, const char *end) noexcept nogil:
    """From after an opening quotation mark to before the closing one."""
    cdef const char *at = <const char *>memchr(start, c'"', end - start)
    if at != NULL and at[-1] == c'\\':
        at = start
        while at < end and at[0] != c'"':
            at += 2 if at[0] == c'\\' else 1
    return Text(start, (at if at != NULL and at < end else end) - start)


cdef uint32_t hexadecimal(const char *digits) noexcept nogil:
    cdef uint32_t value = 0
    cdef int at
    for at in range(4):
        value = value << 4 | ((digits[at] + (9 if digits[at] > c'9' else 0)) & 15)
    return value


cdef size_t encode(char *to, uint32_t character) noexcept nogil:
    cdef int following = (character >= 0x80) + (character >= 0x800) + (character >= 0x10000), at
    for at in range(following, 0, -1):
        to[at] = <char>(0x80 | (character & 0x3F))
        character >>= 6
    to[0] = <char>(character | (0xFF80 >> following if following else 0))
    return following + 1


cdef Text unescape(Text text, char *to) noexcept nogil:
    cdef size_t at = 0, size = 0, plain
    cdef const char *escape
    cdef uint32_t character
    if memchr(text.data, c'\\', text.size) == NULL:
        return text
    while at < text.size:
        if text.data[at] != c'\\' or at + 1 == text.size:
            escape = <const char *>memchr(text.data + at + 1, c'\\', text.size - at - 1)
            plain = (text.size if escape == NULL else escape - text.data) - at
            memcpy(to + size, text.data + at, plain)
            size += plain
            at += plain
        elif text.data[at + 1] != c'u' or at + 6 > text.size:
            # The escapes with a letter are all white space.
            to[size] = c'\n' if text.data[at + 1] >= c'a' else text.data[at + 1]
            size += 1
            at += 2
        else:
            character = hexadecimal(text.data + at + 2)
            at += 6
            if 0xD800 <= character < 0xDC00 and at + 6 <= text.size:
                character = 0x10000 + ((character & 0x3FF) << 10 | (hexadecimal(text.data + at + 2) & 0x3FF))
                at += 6
            size += encode(to + size, character)
    return Text(to, size)


cdef inline bint equals(Text text, const char *literal) noexcept nogil:
    return text.size == strlen(literal) and memcmp(text.data, literal, strlen(literal)) == 0


cdef void put_text(Terms *terms, Text text) noexcept nogil:
    put_words(terms, text)
    put(terms, b": ")
    put_spellings(terms, text)


cdef void put_string(Terms *terms, Text member, Text name, Text text, bint with_words) noexcept nogil:
    """A string below the message's `member`. `name`: the last name before it, at any depth."""
    text = unescape(text, terms.unescaped)
    if equals(member, b"User"):
        put_field(terms, b":u", text, True)
    elif equals(member, b"Mentions"):
        put_field(terms, b":m", text, False)
    elif equals(member, b"Files") and equals(name, b"Hash"):
        put(terms, b":file ")
    elif equals(member, b"Message") or (equals(member, b"Files") and (equals(name, b"Name") or equals(name, b"Alt"))):
        if has_link(text):
            put(terms, b":link ")
        if with_words:
            put_text(terms, text)
    elif with_words and (equals(member, b"Name") or equals(member, b"Text") or equals(member, b"Words")):
        put_text(terms, text)           # Only the text of a file has these members.


cdef void put_value(Terms *terms, const char *at, const char *end, bint with_words) noexcept nogil:
    cdef Text member = Text(at, 0), name = member, link_title = member, text
    cdef int depth = -1 if at < end and at[0] == c'{' else 0   # An edit has braces, a post has none.
    while at < end:
        if at[0] == c'"':
            text = string_at(at + 1, end)
            at += text.size + 2
            if at < end and at[0] == c':':
                name = text
                if depth == 0:
                    member = text
            elif equals(member, b"LinkPreview") and equals(name, b"Title"):
                link_title = text
            else:
                put_string(terms, member, name, text, with_words)
        elif c'0' <= at[0] <= c'9' and equals(member, b"Thread"):
            text = Text(at, 0)
            while at < end and c'0' <= at[0] <= c'9':
                at += 1
                text.size += 1
            put_field(terms, b":t", text, False)
        else:
            depth += (at[0] == c'{') - (at[0] == c'}')
            at += 1
    if with_words and link_title.size:
        put_text(terms, unescape(link_title, terms.unescaped))


cdef bint read_terms(Terms *terms, const Record *record, bint with_words) noexcept nogil:
    """Replace `terms` by those of a valid post, edit or text of a file. False: no memory."""
    cdef const char *key = <const char *>record + HEADER_BYTES
    if not begin(terms, record.body_size):
        return False
    put_field(terms, b":r", Text(key, record.key_size), True)
    if record.kind == KIND_EDIT_:
        put(terms, b":edit ")
    elif record.kind == KIND_FILE_TEXT_:
        put(terms, b":text ")
    put_value(terms, key + record.key_size + record.meta_size, key + record.body_size, with_words)
    return True


# For queries

cdef class _Written:
    cdef Terms terms

    def __init__(self, size_t source_bytes):
        if not begin(&self.terms, source_bytes):
            raise MemoryError

    def __dealloc__(self):
        free(self.terms.data)

    cdef bytes result(self):
        return self.terms.data[:self.terms.size]


def field_term(bytes field not None, bytes name not None, *, bint folds=False):
    cdef _Written written = _Written(len(field) + len(name))
    put_field(&written.terms, field, Text(name, len(name)), folds)
    return written.result()


def words_of(str text not None):
    cdef bytes encoded = text.encode()
    cdef _Written written = _Written(len(encoded))
    put_words(&written.terms, Text(encoded, len(encoded)))
    return written.result()


def joined_words(str text not None):
    cdef bytes encoded = text.encode()
    cdef Text source = Text(encoded, len(encoded))
    cdef _Written written = _Written(source.size)
    cdef size_t first, at, counted = 0, characters = 0
    cdef uint64_t joints
    cdef Joined joined
    cdef Span span
    joined.end = 0
    found = []
    for first in range(0, source.size, 8):
        joints = joints_at(source, first, bytes_at(source, first))
        while joints:
            at = first + trailing_zeros(joints) // 8
            joints &= joints - 1
            if at < joined.end or not may_join(source, at):
                continue
            find_joined(&joined, source, at)
            for span in joined.spans[:joined.count]:
                characters += len(source.data[counted:span.start].decode("utf-8"))
                counted, written.terms.size = span.start, 1
                put_span(&written.terms, source, span)
                size = len(source.data[span.start:span.end].decode("utf-8"))
                found.append((written.result(), characters, characters + size))
    return found


def character_ends(str text not None):
    cdef bytes encoded = text.encode()
    cdef Text source = Text(encoded, len(encoded))
    cdef _Written written = _Written(source.size)
    cdef char *start = written.terms.data + 1
    cdef char *end = start
    cdef size_t at = 0
    ends = []
    while at < source.size:
        end = put_folded(end, next_folded(source, &at), start)
        ends.append(end - written.terms.data - (end[-1] == c' '))
    return ends
