"""The afternoon, by MCP: bob's assistant and a bot catch up, and answer."""

from tests.nodes.releases.day.rest import TEXT, unread
from tests.support.server.mcp import META, MODERN, request


def play(day):
    day.tokens["assistant"] = day.ask("bob", "POST /me/tokens", Label="assistant")["Token"]
    day.tokens["agent"] = day.ask("ada", "POST /team/bots", Name="agent")["Token"]
    shake_hands(day)
    catch_up(day)
    answer(day)
    make_mistakes(day)


def rpc(day, who, method, headers=None, **params):
    response = day.request(who, "POST /mcp", request(method, **params), headers)
    return day.record(f"{who}: MCP {method} {params.get('name', '')}".strip(), response)


def call(day, who, tool, *, refused=False, **arguments):
    result = rpc(day, who, "tools/call", name=tool, arguments=arguments)["result"]
    day.outcome(f"MCP's {tool}", worked=not result["isError"], refused=refused)
    return result.get("structuredContent")


def shake_hands(day):
    for version in ("2025-03-26", "2025-11-25", "1999-01-01"):
        rpc(day, "assistant", "initialize", protocolVersion=version, capabilities={})
    day.ask("assistant", "POST /mcp", jsonrpc="2.0", method="notifications/initialized")
    rpc(day, "assistant", "ping")
    rpc(day, "reader", "server/discover", {"MCP-Protocol-Version": MODERN, "Mcp-Method": "server/discover"}, _meta=META)
    day.tools = {tool["name"]: tool for tool in rpc(day, "assistant", "tools/list")["result"]["tools"]}
    rpc(day, "reader", "tools/list")
    day.refuse("guest", "GET /mcp")


def catch_up(day):
    call(day, "assistant", "list_rooms")
    call(day, "assistant", "list_rooms", Prefix="l", Limit=1)
    call(day, "script", "list_rooms")
    page = call(day, "assistant", "read_room", RoomName="hall", Limit=3)
    call(day, "assistant", "read_room", RoomName="hall", Before=page["Before"])
    call(day, "assistant", "read_room", RoomName="hall", Around=day.root, Limit=2)
    call(day, "assistant", "read_thread", RoomName="hall", ID=day.root)
    call(day, "assistant", "read_file", RoomName="hall", ID=day.notes)
    # The changelog tells programs to ask for this order, which must give what the last release gives.
    order = {"Order": "newest"} if "Order" in day.tools["search"]["inputSchema"]["properties"] else {}
    for query in ("error", "*error", "from:me has:file"):
        call(day, "assistant", "search", Query=query, **order)
    call(day, "assistant", "search", Query="trian", Match="fuzzy", **order)
    call(day, "assistant", "inbox", Limit=3)


def answer(day):
    day.ask("cyd", "POST /rooms/hall", Message="@bob @agent when?", ReplyTo=day.root, ThreadOnly=True)
    for who in ("assistant", "agent"):
        call(day, who, "inbox", Unread=True)
        for _ in range(2):
            call(day, who, "post", RoomName="hall", Message=TEXT, ReplyTo=day.root, Key="once")
        day.read(who, f"/me/threads/hall?ids={day.root}")
    call(day, "assistant", "post", RoomName="hall", Message="for all", ReplyTo=day.root, ThreadOnly=False)
    posted = call(day, "assistant", "post", RoomName="lobby", Message="@cyd done")
    for emoji, on in ((":tada:", True), ("👍", True), ("👍", False)):
        call(day, "assistant", "react", RoomName="lobby", ID=posted["ID"], Emoji=emoji, On=on)
    day.read("cyd", "/rooms/lobby?limit=1", "/rooms/hall?limit=4")
    unread(day, "cyd")
    day.ask("bob", "POST /me/read")


def make_mistakes(day):
    call(day, "assistant", "post", RoomName="guessed", Message="m", refused=True)
    call(day, "assistant", "post", RoomName="hall", Message="m", ReplyTo=1, refused=True)
    call(day, "assistant", "read_room", Room="hall", refused=True)
    call(day, "reader", "post", RoomName="hall", Message="m", refused=True)
    call(day, "reader", "read_room", RoomName="vault", refused=True)
    call(day, "script", "read_room", RoomName="lobby", refused=True)
    rpc(day, "assistant", "tools/call", name="unknown")
    rpc(day, "assistant", "resources/list")
    rpc(day, "guest", "tools/list")
    day.refuse("assistant", "POST /mcp", b"{")
