"""The made-up team and its week. The people, their company and its customers do not exist."""

from __future__ import annotations

from demo.story import Earlier, Person, Post, Room, Task, Today

NAME = "Lumen (demo)"
YOU = "ben"
"""The account of whoever opens the link. It is the administrator."""
AWAY_MINUTES = 45
"""The messages of this many last minutes are unread for the visitor."""

PEOPLE = {
    "ben": Person("Ben Okafor", "Backend", ""),
    "carla": Person("Carla Souza", "Support", "America/Sao_Paulo", "🌴 Away next week"),
    "dmitri": Person("Dmitri Volkov", "Site reliability", "Europe/Berlin", "📟 On call"),
    "elif": Person("Elif Kaya", "Backend", "Europe/Istanbul"),
    "hiro": Person("Hiro Tanaka", "Site reliability", "Europe/Berlin"),
    "mei": Person("Mei Lin", "Design", "Europe/London"),
    "priya": Person("Priya Nair", "Product", "Europe/London"),
}
GROUPS = {"oncall": ["dmitri", "hiro"], "backend": ["ben", "elif"]}

TOUR = """Welcome, @ben! **Everybody here is made up,** so nobody will answer, and you can break nothing.
- Mentions and replies wait in your **Inbox**, and a review under **Tasks**.
- #engineering has a thread, code and an alert, and #design has a picture.
- Vote in the poll above, or search for `export`.
- You are the administrator: the team's settings are behind the ⚙ beside your name."""

PATCH = """This cleans up after a failed attempt:
```python
def export(month, attempts=5):
    for n in range(attempts):
        with TemporaryDirectory() as folder:
            try:
                return upload(render(month, folder))
            except TimeoutError:  # the queue is busy
                sleep(2 ** n)
    raise ExportFailed(month)
```"""

QUERY = """Found it. We sort all invoices to show fifty. With this index, the list takes 40 ms instead of 3 s:
```sql
CREATE INDEX CONCURRENTLY invoices_by_customer
    ON invoices (customer_id, issued_at DESC);
```"""


def card(dot: str, title: str, text: str, **fields: str) -> str:
    """Return the Markdown into which a hook turns an attachment in Slack's format."""
    lines = [f"{dot} **{title}**", text, *(f"**{name}:** {value}" for name, value in fields.items())]
    return "\n".join(f"> {line}" for line in lines)


GENERAL = [
    Post(
        Earlier(6, "09:05"),
        "priya",
        "The plan for 2.4:\n1. A faster list of invoices\n2. The new export dialog\n3. No more exports that time out",
        {"👍": "ben elif mei hiro"},
        pinned=True,
    ),
    Post(
        Earlier(5, "09:30"),
        "ben",
        "Please welcome Elif, who joins the backend today!",
        {"👋": "carla dmitri hiro mei priya", "🎉": "mei priya"},
    ),
    Post(Earlier(5, "09:34"), "elif", "Thank you all! My laptop builds the project already, which is a first."),
    Post(
        Earlier(3, "16:10"),
        "carla",
        "From a customer, about the faster list:\n> I used to fetch a coffee while it loaded. Now I need a new excuse.",
        {"😂": "ben elif hiro priya", "❤️": "mei dmitri"},
    ),
    Post(
        Earlier(1, "11:20"),
        "mei",
        "How shall we celebrate 2.4?",
        votes={"Picnic by the river": "mei carla priya", "Ramen": "hiro elif", "Climbing": "dmitri"},
        replies=[
            Post(Earlier(1, "11:24"), "hiro", "What if it rains?"),
            Post(Earlier(1, "11:25"), "mei", "Then ramen wins by default.", {"🍜": "hiro elif"}),
        ],
    ),
    Post(Today(1), "Demo", TOUR),
]

ENGINEERING = [
    Post(
        Earlier(5, "14:02"),
        "priya",
        "Large customers say that the list of invoices is slow. Who can take a look?",
        task=Task("elif", "done"),
    ),
    Post(Earlier(5, "14:06"), "elif", "I will. It is a good way to learn the schema.", {"🙏": "priya"}),
    Post(
        Earlier(4, "10:41"),
        "elif",
        QUERY,
        {"🚀": "ben hiro priya", "👏": "dmitri"},
        replies=[
            Post(Earlier(4, "10:48"), "hiro", "How long does it take to build on production?"),
            Post(Earlier(4, "10:55"), "elif", "Four minutes on the replica, and it blocks no writes."),
            Post(Earlier(4, "11:02"), "ben", "Approved. Not bad for your second day.", {"😄": "elif"}),
        ],
    ),
    Post(Earlier(3, "09:15"), "Deploys", card("🟢", "2.3.8 is live", "Index invoices by customer", by="Elif")),
    Post(Earlier(1, "15:30"), "hiro", "Reminder: `main` freezes for 2.4 the day after tomorrow.", {"👍": "ben elif"}),
    Post(Earlier(1, "15:42"), "carla", "The export is the last thing that customers still ask me about."),
    Post(
        Today(95),
        "ben",
        "Should we move the billing export to the new queue before the freeze?",
        replies=[
            Post(Today(88), "priya", "How large is the largest job?"),
            Post(Today(84), "ben", "About 3 MB, at the end of a month."),
            Post(Today(41), "dmitri", "Then not yet. The queue drops jobs above a megabyte."),
            Post(Today(36), "mei", "We could split it by customer. The new dialog allows that.", {"💡": "elif"}),
        ],
        task=Task("dmitri"),
    ),
    Post(
        Today(33),
        "Alerts",
        card("🔴", "Firing: DiskFull", "db1 is 93% full", severity="critical", region="eu-1"),
    ),
    Post(Today(18), "elif", PATCH, {"👍": "hiro dmitri mei", "🎉": "priya"}),
    Post(Today(6), "priya", "@ben can you review Elif's patch? I would like it in 2.4.", task=Task("ben")),
]

DESIGN = [
    Post(Earlier(4, "13:20"), "mei", "I watched five customers export their invoices. Four could not find the button."),
    Post(Earlier(4, "13:26"), "carla", "That matches my tickets. And the fifth?"),
    Post(Earlier(4, "13:27"), "mei", "He had bookmarked the URL.", {"😂": "carla priya ben"}),
    Post(Earlier(2, "10:05"), "priya", "Let's keep the first version small: a period, a format, and one button."),
    Post(
        Today(27),
        "mei",
        "@ben the new export dialog is ready for a look. Can the backend tell the count before it exports?",
        {"😍": "carla priya", "👍": "elif"},
        file=("export-dialog.png", "A dialog that exports invoices, with a period, a format and one button"),
    ),
]

INCIDENTS = [
    Post(
        Earlier(2, "14:12"),
        "Alerts",
        card("🟠", "Firing: SlowExports", "Exports take over 60 s", severity="warning", region="eu-1"),
        {"👀": "hiro"},
        replies=[
            Post(Earlier(2, "14:15"), "hiro", "Looking. One customer exports five years at once."),
            Post(Earlier(2, "14:31"), "hiro", "Here are the slowest ones.", file=("slow-exports.csv", "")),
            Post(Earlier(2, "14:40"), "dmitri", "I have doubled the workers for now.", {"👍": "hiro"}),
        ],
    ),
    Post(Earlier(2, "14:52"), "Alerts", card("🟢", "Resolved: SlowExports", "Exports take 9 s again")),
    Post(Today(30), "dmitri", "I am on the disk of db1. Each failed export leaves its temporary files behind."),
    Post(Today(21), "dmitri", "db1 has room again. Elif is fixing the cause.", {"🙌": "carla hiro"}),
]

RANDOM = [
    Post(Earlier(5, "12:10"), "hiro", "The coffee machine says `ERR 418`. I have questions."),
    Post(Earlier(5, "12:12"), "dmitri", "It is a teapot. Works as specified.", {"🫖": "ben elif hiro mei"}),
    Post(Earlier(2, "17:05"), "carla", "Who can recommend a book for a ten-hour flight?"),
    Post(Earlier(2, "17:11"), "ben", "Our migration guide. You will sleep all the way.", {"😴": "carla priya"}),
]

PLANNING = [
    Post(Earlier(3, "11:00"), "priya", "After 2.4, we can do either recurring invoices or a second currency."),
    Post(Earlier(3, "11:12"), "ben", "Recurring invoices. The currency touches every table that we have."),
]

WITH_CARLA = [
    Post(
        Earlier(1, "10:02"),
        "carla",
        "A customer asks for last year's invoices as one file. Can we do that?",
        task=Task("ben", "done"),
    ),
    Post(Earlier(1, "10:20"), "ben", "Done. It is in their downloads."),
    Post(Earlier(1, "10:45"), "carla", "Thanks, they are happy!", {"❤️": "ben"}),
]

WITH_HIRO = [
    Post(Earlier(3, "17:40"), "ben", "Thanks for staying late for the index."),
    Post(Today(12), "hiro", "Do you have ten minutes today? I have an idea for the queue."),
]

ROOMS = [
    Room("general", GENERAL, "A made-up team, for trying raft-chat", starred=True),
    Room("engineering", ENGINEERING, "Builds, reviews, architecture. On call: Dmitri", starred=True),
    Room("design", DESIGN, "Sketches, and what customers make of them"),
    Room("incidents", INCIDENTS, "One thread for each alert"),
    Room("random", RANDOM, "Everything else"),
    Room("planning", PLANNING, "What comes after 2.4", kind="private", members="ben priya"),
    Room("with-carla", WITH_CARLA, kind="direct", members="ben carla"),
    Room("with-hiro", WITH_HIRO, kind="direct", members="ben hiro"),
]
