"""Compares the answers that two nodes gave to the same steps.

Equal values are the same. Unequal ones are the same only if they are of one of these kinds, and correspond:

- IDs, secrets, ports and versions. Each has one counterpart for the whole day, and IDs keep their order.
- Positions in the log. They lie between the same IDs: entries that nobody sees may come at any moment.
- Times. Both lie in the same step, or the same whole number of minutes from it. An expiry may be a little early.

An object may have more fields than the release gave it. An empty one may not, because it is a map of data, such as
reactions by emoji. Nothing else may differ.
"""

import json
import re
from bisect import bisect_left, bisect_right
from dataclasses import dataclass, field
from datetime import date, datetime
from itertools import pairwise, zip_longest
from typing import Any, NamedTuple

POSITIONS = {"x-raft-index", "AsOf", "Index", "Since", "UpTo", "CommitIndex", "LastIndex", "MatchIndex"}
"""Fields that name a position in the log."""
_TIME = r"\d{4}-\d\d-\d\d[T ]\d\d:\d\d(?::\d\d(?:\.\d+)?)?Z?"
_VERSION = r"\d\d?\.\d\d?\.\d\d?\b"
_BASE64 = r"whsec_[\w+/]+|(?<=\$)[\w+/]{22,}"
"""Matches a hook's secret, and the parts of a password's hash."""
_PART = re.compile(rf"({_TIME}|{_VERSION}|\d{{10}}\.\d{{6}}|{_BASE64}|%[0-9A-F]{{2}}|[\w-]+)", re.ASCII)
_SLACK_ID = re.compile(r"[ABFU]0[0-9A-Z]{9}")
_SECRET = re.compile(r"(rc[a-z]_|xoxb-|xapp-|whsec_|)[\w+/-]{11,}", re.ASCII)
_RECOVERY_CODE = r"[a-z2-7]{4}(-[a-z2-7]{4}){3}"
_WORDS = re.compile(r"(?:[A-Z]?[a-z]++[_-]?)+|(?:[a-z]++\d{0,2}_)+[a-z]++\d{0,2}|(?:[A-Z]++_?)+")
_LEEWAY_S = 0.05
"""How far a time may lie outside its step, because a node may date an entry by an earlier reading of its clock."""
_RECENT_STEPS = 5
_SEALED_SIZE = 100
"""Secrets of at least this length are encrypted data, so their lengths are not compared."""
_DAY_S = 86_400
_MISSING = "(nothing)"


class Step(NamedTuple):
    title: str
    answer: Any
    ended_s: float


@dataclass
class Recording:
    ids: range
    """The log indexes that this day can reach. The two recordings' ranges are disjoint, so IDs are recognisable."""
    began_s: float
    names: dict[str, str] = field(default_factory=dict)
    """Words that belong to this node, such as its port, and what each is."""
    steps: list[Step] = field(default_factory=list)

    @property
    def span_s(self):
        return self.began_s, self.steps[-1].ended_s

    def steps_at(self, time_s, precision_s, *, is_estimate):
        """Return the numbers of the steps that a time may lie in.

        A worker counts an expiry from its estimate of the log's time. That is behind by as long as the last entry took
        to commit, which is no longer than one of the recent steps.
        """
        ends = [step.ended_s for step in self.steps]
        if time_s + precision_s + _LEEWAY_S < self.began_s:
            return range(0)
        first = bisect_left(ends, time_s - precision_s - _LEEWAY_S)
        recent = pairwise([self.began_s, *ends[: first + 1]][-_RECENT_STEPS - 1 :]) if is_estimate else ()
        lag_s = max((ended_s - began_s for began_s, ended_s in recent), default=0)
        return range(first, min(bisect_left(ends, time_s + precision_s + _LEEWAY_S + lag_s), len(ends) - 1) + 1)


def differences(old, new):
    """Return a line for each difference: the step, the place in its answer, and both values."""
    return _Comparison(old, new).run()


def unexplained(found, listed):
    """Return the differences that match no pattern of `listed`, and a line for each pattern that matches none."""
    patterns = {text: re.compile(".*".join(map(re.escape, text.split("*")))) for text in listed}
    unused = [text for text, pattern in patterns.items() if not any(map(pattern.fullmatch, found))]
    unlisted = [line for line in found if not any(pattern.fullmatch(line) for pattern in patterns.values())]
    return unlisted + [f"listed, but no longer different: {text}" for text in unused]


class _Comparison:
    def __init__(self, old, new):
        self.old, self.new = old, new
        self.forth, self.back, self.ids, self.positions = {}, {}, {}, []

    def run(self):
        found = []
        for was, now in zip(self.old.steps, self.new.steps, strict=False):
            if was.title != now.title:
                return [*found, f"{was.title}: main took another step here, {now.title}"]
            found += self.values(f"{was.title} →", was.answer, now.answer)
        olds, news = sorted(self.ids), sorted(now for now, _ in self.ids.values())
        for first, second in pairwise(olds):
            if self.ids[first][0] > self.ids[second][0]:
                found.append(f"{self.ids[second][1]}: its ID was above that of {self.ids[first][1]}, and is below it")
        for place, was, now in self.positions:
            if bisect_right(olds, was) != bisect_right(news, now):
                found.append(f"{place}: was {was}, is {now}, which lies between other IDs")
        return found

    def values(self, place, was, now):
        if isinstance(was, dict) and isinstance(now, dict) and was:
            for name, value in was.items():
                yield from self.values(f"{place} {name}", value, now.get(name, _MISSING))
        elif isinstance(was, list) and isinstance(now, list) and place.endswith(" result tools"):
            # MCP's tools are found by name, so a new one hides no change of those after it.
            yield from self.values(place, *({tool["name"]: tool for tool in tools} for tools in (was, now)))
        elif isinstance(was, list) and isinstance(now, list):
            yield from self.lists(place, was, now)
        elif isinstance(was, str) and isinstance(now, str) and was != now:
            yield from self.texts(place, was, now)
        elif type(was) is not type(now) or not (was == now or self.words(place, str(was), str(now))):
            yield _line(place, was, now)

    def lists(self, place, was, now):
        for number, pair in enumerate(zip_longest(was, now, fillvalue=_MISSING)):
            found = list(self.values(f"{place}[{number}]", *pair))
            if found and len(was) != len(now):  # All later items would differ too.
                yield _line(f"{place}[{number}] of {len(was)}, now of {len(now)}", *pair)
                return
            yield from found

    def texts(self, place, was, now):
        if (inner := _json_in(was)) and (other := _json_in(now)):
            yield from self.values(place, inner, other)
        elif "\n" in was and "\n" in now:
            yield from self.lists(f"{place} line", was.split("\n"), now.split("\n"))
        elif not self.parts(place, _PART.split(was), _PART.split(now), self.words):
            yield _line(place, was, now)

    def parts(self, place, was, now, same):
        return len(was) == len(now) and all(a == b or same(place, a, b) for a, b in zip(was, now, strict=True))

    def words(self, place, was, now):
        if was in self.old.names or now in self.new.names:
            return self.old.names.get(was) == self.new.names.get(now)
        if was.isdigit() and now.isdigit() and len(was) < 14:
            return self.numbers(place, was, now)
        if both(_TIME, was, now):
            (first, precision_s), (second, _) = _time_of(was), _time_of(now)
            return len(was) == len(now) and self.times(first, second, precision_s)
        if both(r"\d{10}\.\d{6}", was, now):
            return self.slack_times(place, was, now)
        if both(_SLACK_ID, was, now):
            (first, nth), (second, other) = (divmod(int(id[1:], 36), 36 if id[0] == "F" else 1) for id in (was, now))
            return (was[0], nth) == (now[0], other) and self.numbers(place, str(first), str(second))
        if both(r"\d{4}-\d\d-\d\d", was, now):  # Midnight may lie between the same step of the two.
            dates = {int(time_s // _DAY_S) for each in (self.old, self.new) for time_s in each.span_s}
            return len(dates) > 1 and abs(date.fromisoformat(was) - date.fromisoformat(now)).days == 1
        if re.split(r"\d+", was) == re.split(r"\d+", now):  # Such as `token-1234`.
            return self.parts(place, re.findall(r"\d+", was), re.findall(r"\d+", now), self.numbers)
        return not place.endswith(" Hash") and self.secrets(place, was, now)

    def numbers(self, place, was, now):
        if not (was.isdigit() and now.isdigit()):
            return False
        first, second = int(was), int(now)
        if len(was) == len(now) in (10, 13):
            unit_s = 1 if len(was) == 10 else 0.001
            return self.times(first * unit_s, second * unit_s, unit_s)
        if first not in self.old.ids or second not in self.new.ids:
            return False
        if place.rpartition(" ")[2] in POSITIONS:
            self.positions.append((place, first, second))
        elif self.pair(first, second):
            self.ids.setdefault(first, (second, place))
        else:
            return False
        return True

    def slack_times(self, place, was, now):
        """Return whether two of Slack's `ts` values correspond.

        A `ts` is a time to a tenth of a second, then five digits that encode three times the ID. One without an ID is a
        time in milliseconds.
        """
        if both(".*000", was, now):
            return self.times(float(was), float(now), 0.001)
        (first, rest), (second, other) = divmod(int(was[-5:]), 3), divmod(int(now[-5:]), 3)
        is_time = self.times(float(was[:-5]), float(now[:-5]), 0.1)
        return is_time and rest == other and self.numbers(place, str(first), str(second))

    def times(self, was_s, now_s, precision_s):
        first, last = self.old.span_s
        for minutes in range(int(was_s - last) // 60 - 1, int(was_s - first) // 60 + 3):
            steps = self.old.steps_at(was_s - 60 * minutes, precision_s, is_estimate=minutes > 0)
            others = self.new.steps_at(now_s - 60 * minutes, precision_s, is_estimate=minutes > 0)
            if max(steps.start, others.start) < min(steps.stop, others.stop):
                return True
        return False

    def secrets(self, place, was, now):
        first, second = _SECRET.fullmatch(was), _SECRET.fullmatch(now)
        if not (first and second) or first[1] != second[1]:
            return False
        # A random number may lack a digit or two. An upload's URL has one in Base64, where each takes more.
        lacking_max = 6 if "upload_url" in place else 2
        if abs(len(was) - len(now)) > lacking_max and min(len(was), len(now)) < _SEALED_SIZE:
            return False
        return (both(_RECOVERY_CODE, was, now) or not both(_WORDS, was, now)) and self.pair(was, now)

    def pair(self, was, now):
        if self.forth.get(was, now) != now or self.back.get(now, was) != was:
            return False
        self.forth[was], self.back[now] = now, was
        return True


def both(pattern, *texts):
    return all(re.fullmatch(pattern, text) for text in texts)


def _time_of(text):
    """Return the time, and the seconds by which it may have been rounded. A time without a zone is in UTC."""
    precision_s = {16: 60, 19: 1}.get(len(text := text.removesuffix("Z")), 0.001)
    return datetime.fromisoformat(f"{text}Z").timestamp(), precision_s


def _json_in(text):
    try:
        return json.loads(text) if text.startswith(("{", "[")) else None
    except ValueError:
        return None


def _line(place, was, now):
    shown = (value if value is _MISSING else json.dumps(value, ensure_ascii=False)[:400] for value in (was, now))
    return "{}: was {}, is {}".format(place, *shown)
