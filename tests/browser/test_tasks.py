"""Tasks on the page: the mark, the room's list and one's own lists, for several people at once."""

from __future__ import annotations

from collections.abc import Callable

import httpx2
import pytest
from playwright.sync_api import Locator, Page, Route, expect

from tests.browser.looks import PHONE, assert_accessible, looks_right, photograph
from tests.browser.messages import Colleague, as_ada, choose, row
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import open_room, open_settings, show_sidebar, visit, visit_as
from tests.support.nodes.cluster import Cluster, Node
from tests.support.nodes.people import device, register
from tests.support.raw_mails import AS_MAIL, mail
from tests.support.waiting import wait_for


def mark(message: Locator) -> Locator:
    return message.get_by_role("group", name="Task")


def control(message: Locator, name: str) -> Locator:
    return mark(message).get_by_role("button", name=name)


def listed(page: Page) -> Locator:
    return page.locator(".task-list .result p")


def test_a_task_is_made_assigned_done_and_removed_by_keyboard_with_undo(new_context: NewContext, node: Node) -> None:
    ben = Colleague(node, "Ben")
    asked = ben.say("the printer is on fire")
    page = as_ada(new_context().pages[0], node)
    message, header, mine = row(page, asked), page.locator("#to-room-tasks"), page.locator("#to-tasks")
    note = page.locator("#snackbar")
    expect(header).to_have_count(0)
    choose(message, "Make a task")
    expect(header).to_have_accessible_name("Tasks 1 open")

    control(message, "Take").press("Enter")
    expect(control(message, "Ada")).to_be_focused()
    expect(mine).to_have_text("Tasks 1")
    page.keyboard.press("Enter")
    page.get_by_role("combobox", name="Find people").fill("be")
    assert_accessible(page)
    page.keyboard.press("Enter")
    expect(control(message, "Ben")).to_be_focused()
    expect(mine).to_have_text("Tasks")
    expect(note).to_contain_text("assigned to Ben")
    page.keyboard.press("Control+z")
    expect(mine).to_have_text("Tasks 1")

    control(message, "Remove task").press("Enter")
    expect(mark(message)).to_have_count(0)
    expect(note).to_contain_text("The task was removed.")
    page.keyboard.press("Control+z")
    expect(control(message, "Ada")).to_be_visible()

    mine.press("Enter")
    expect(listed(page)).to_have_text(["the printer is on fire"])
    assert_accessible(page)
    for key in ("ArrowDown", "Tab", "Enter"):
        page.keyboard.press(key)
    expect(page.locator("#tasks-page")).to_contain_text("No open tasks for you")
    page.get_by_role("button", name="Done", exact=True).press("Enter")
    control(page.locator("#tasks-page"), "Reopen").press("Enter")
    expect(mine).to_have_text("Tasks 1")
    page.locator(".task-list").first.get_by_role("link").press("Enter")
    expect(control(page.locator("#beside"), "Mark as done")).to_be_visible()


def test_the_second_to_take_a_task_is_told_who_has_it(new_context: NewContext, node: Node) -> None:
    ben = Colleague(node, "Ben")
    task = f"/messages/{(asked := ben.say('who can help?'))}/task"
    ben.do("PUT", task, State="open")
    page, held = as_ada(new_context().pages[0], node), list[Route]()
    page.route("**/task", lambda route: held.append(route))
    control(row(page, asked), "Take").dblclick()
    wait_for("Ada's request", lambda: page.title() and held)  # Playwright calls handlers only during a call.
    ben.do("PUT", task, Assignee="Ben")
    held[0].continue_()
    expect(page.locator("#snackbar")).to_have_text("Ben has this task already.")
    expect(control(row(page, asked), "Ben")).to_be_visible()
    assert len(held) == 1


@pytest.mark.sampled(group="short")
def test_the_open_task_of_a_disabled_account_is_shown_as_free(new_context: NewContext, node: Node) -> None:
    register(node, "Ada", Role="admin")
    ben = Colleague(node, "Benjamin")
    asked = ben.say("a question")
    ben.do("PUT", f"/messages/{asked}/task", Assignee="Benjamin")
    page = visit_as(new_context().pages[0], node, "Ada")
    message = row(page, asked)
    expect(control(message, "Benjamin")).to_be_visible()
    expect(control(message, "Take")).to_have_count(0)
    device(node, "Ada")("POST", "/users/Benjamin/disable").raise_for_status()
    expect(mark(message)).not_to_contain_text("Benjamin")
    control(message, "Take").click()
    expect(control(message, "Ada")).to_be_visible()
    page.get_by_role("button", name="Undo").click()
    expect(control(message, "Take")).to_be_visible()


@pytest.mark.sampled(group="medium")
def test_a_support_room_is_switched_on_and_worked_off_on_a_phone(new_context: NewContext, node: Node) -> None:
    register(node, "Ada", Role="admin")
    ben = Colleague(node, "Ben")
    ben.say("hello")
    page = visit_as(new_context(**PHONE).pages[0], node, "Ada")
    open_settings(page)
    page.get_by_label("Open a task for each new thread").tap()
    wait_for("the setting", lambda: ben.do("GET", "/settings").json().get("TaskPerThread"))
    page.go_back()
    first, second = ben.say("first question"), ben.say("second question")
    expect(page.locator("#to-room-tasks")).to_have_accessible_name("Tasks 2")
    looks_right(page)

    page.tap("#to-room-tasks")
    expect(listed(page)).to_have_text(["second question", "first question"])
    looks_right(page)
    control(page.locator(f'[data-task="{first}"]'), "Mark as done").tap()
    expect(listed(page)).to_have_text(["second question"])
    ben.say("it is still broken", ReplyTo=first, ThreadOnly=True)
    ben.do("DELETE", f"/messages/{second}")
    expect(listed(page)).to_have_text(["first question"])

    page.go_back()
    page.fill("#message", "my own question")
    page.tap("#send")
    own = page.locator("#log [data-id]", has_text="my own question")
    control(own, "Take").tap()
    expect(page.locator("#snackbar")).to_contain_text("You took the task.")
    assert page.locator("#snackbar p").bounding_box()["y"] < 100, "it covers the mark"
    page.get_by_role("button", name="Undo").tap()
    show_sidebar(page)
    page.tap("#to-tasks")
    page.get_by_role("button", name="Waiting for others 1").tap()
    expect(listed(page)).to_have_text(["my own question"])
    looks_right(page)


@pytest.mark.sampled(group="short")
def test_a_guest_and_a_reader_of_an_archive_see_a_task_but_cannot_change_it(
    new_context: NewContext, node: Node
) -> None:
    register(node, "Ada", Role="admin")
    ben = Colleague(node, "Ben")
    asked = ben.say("a question")
    ben.do("PUT", f"/messages/{asked}/task", Assignee="Ada")
    guest, page = visit(new_context().pages[0], node), visit_as(new_context().pages[0], node, "Ada")
    expect(mark(row(page, asked)).locator("button:enabled")).to_have_count(3)
    device(node, "Ada")("PUT", "/rooms/general/settings", Archived=True)
    for each in (guest, page):
        open_room(each, "general")
        expect(mark(row(each, asked))).to_contain_text("Ada")
        expect(mark(row(each, asked)).locator("button:enabled")).to_have_count(0)


@pytest.mark.sampled(group="short")
def test_a_long_thread_has_its_mark_at_the_end_too(new_context: NewContext, node: Node) -> None:
    ben = Colleague(node, "Ben")
    asked = ben.say("a question")
    ben.do("PUT", f"/messages/{asked}/task", State="open")
    for number in range(30):
        ben.say(f"detail {number}", ReplyTo=asked, ThreadOnly=True)
    page = as_ada(new_context().pages[0], node)
    row(page, asked).get_by_role("button", name="30 replies").click()
    page.press("#thread-scroll", "End")
    last = mark(page.locator("#beside")).last
    expect(last).to_be_in_viewport()
    last.get_by_role("button", name="Mark as done").click()
    for each in (last, mark(row(page, asked))):
        expect(each).to_contain_text("Done")
    photograph(page, "task-in-long-thread")
    assert_accessible(page)


@pytest.mark.sampled(group="short")
def test_on_a_phone_a_task_displaces_neither_rows_nor_the_name_of_a_private_room(
    new_context: NewContext, node: Node
) -> None:
    register(node, "Ada")
    ada = device(node, "Ada")
    ada("PUT", "/rooms/marketing", Private=True)
    asked = ada("POST", "/rooms/marketing", Message="a question").json()["ID"]
    ada("PUT", f"/rooms/marketing/messages/{asked}/task", Assignee="Ada")
    page, held = new_context(**PHONE).pages[0], list[Route]()
    page.route("**/assets/views.*.js", lambda route: held.append(route))
    message = row(visit_as(page, node, "Ada", "/#/marketing"), asked)
    expect(message.locator(".task-mark")).to_have_text("Task")
    before = message.bounding_box()["height"]
    wait_for("the mark's code is requested", lambda: page.title() and held)
    held[0].continue_()
    expect(control(message, "Ada")).to_be_visible()
    assert message.bounding_box()["height"] == before
    photograph(page, "task-in-private-room")
    assert page.locator("#title").evaluate("title => title.scrollWidth <= title.clientWidth")
    page.tap("#to-settings")
    for label in ("More…", "People in this room"):
        page.get_by_role("menuitem", name=label).tap()
    expect(page.locator("#members-dialog")).to_be_visible()


@pytest.mark.sampled(group="short")
@pytest.mark.parametrize("screen", ["wide", "phone"])
def test_a_list_shows_a_mail_in_a_low_row_with_its_subject_first_and_its_files_counted(
    new_context: NewContext, node: Node, screen: str
) -> None:
    register(node, "Ada", Role="admin")
    ben, ada = Colleague(node, "Ben"), device(node, "Ada")
    url = ada("POST", "/rooms/general/hooks", Label="Support mail").json()["URL"]
    ben.say("The **printer** is on fire\n\n- second floor\n- room 12")
    for subject, count in (("Cannot log in", 0), ("Invoice 17 is wrong", 2)):
        sent = mail("Hello team,\n\n" + "it fails. " * 80, Subject=subject, From="Eve Meyer <eve.meyer@example.org>")
        for number in range(count):
            sent.add_attachment(b"%PDF", maintype="application", subtype="pdf", filename=f"{number}.pdf")
        httpx2.post(url, content=bytes(sent), headers=AS_MAIL, timeout=60).raise_for_status()
    for each in node.history("general"):
        ada("PUT", f"/rooms/general/messages/{each['ID']}/task", Assignee="Ada").raise_for_status()
    page = visit_as(new_context(**(PHONE if screen == "phone" else {})).pages[0], node, "Ada")

    def check(name: str) -> None:
        rows = page.locator(".task-list > li:visible")
        expect(rows.locator("p")).to_have_text(["Invoice 17 is wrong", "Cannot log in", "The printer is on fire"])
        expect(rows.first.locator(".task-origin")).to_contain_text("From: Eve Meyer <eve.meyer@example.org>")
        expect(rows.locator(".task-rest")).to_contain_text(["Hello team, it fails.", "Hello team", "second floor"])
        expect(rows.locator(".task-line > small")).to_have_text(["2 files"])
        expect(rows.locator(".avatar.hook")).to_have_count(2)
        expect(rows.first.locator("time")).to_be_in_viewport(ratio=1)
        photograph(page, f"{name}-{screen}")
        assert max(each.bounding_box()["height"] for each in rows.all()) < 130
        looks_right(page)

    page.click("#to-room-tasks")
    check("room-tasks")
    page.goto(f"{node.url}/#//tasks")
    expect(page.locator("#tasks-page")).to_be_visible()
    check("my-tasks")


@pytest.mark.sampled(group="medium")
@pytest.mark.parametrize("loss", ["message", "room", "access"])
def test_a_notice_says_that_its_task_is_out_of_reach(new_context: NewContext, node: Node, loss: str) -> None:
    register(node, "Ben", Role="admin")
    register(node, "Ada")
    ben = device(node, "Ben")
    ben("PUT", "/rooms/plans", Private=True).raise_for_status()
    ben("PUT", "/rooms/plans/members/Ada").raise_for_status()
    asked = ben("POST", "/rooms/plans", Message="the secret plan").json()["ID"]
    ben("PUT", f"/rooms/plans/messages/{asked}/task", Assignee="Ada").raise_for_status()
    page = visit_as(new_context(**(PHONE if loss == "room" else {})).pages[0], node, "Ada", "/#//inbox")
    inbox, gone = page.locator("#inbox"), "The message was deleted, or you can no longer read it."
    expect(inbox.locator(".linked-text")).to_have_text("the secret plan", timeout=30_000)
    path = {"message": f"/messages/{asked}", "room": "", "access": "/members/Ada"}[loss]
    ben("DELETE", f"/rooms/plans{path}").raise_for_status()
    expect(inbox.locator(".linked")).to_have_text(gone)
    page.reload()
    expect(inbox.locator(".linked")).to_have_text(gone)
    photograph(page, f"notice-without-{loss}")
    looks_right(page)
    inbox.locator(".peek").click()
    expect(inbox.locator(".lead")).to_contain_text(gone)
    expect(inbox).not_to_contain_text("secret")
    photograph(page, f"closed-notice-without-{loss}")
    looks_right(page)


@pytest.mark.sampled(group="short")
def test_the_inbox_says_that_a_reply_has_reopened_a_task(new_context: NewContext, node: Node) -> None:
    ben = Colleague(node, "Ben")
    asked = ben.say("the printer is on fire")
    page = as_ada(new_context(**PHONE).pages[0], node)
    device(node, "Ada")("PUT", f"/rooms/general/messages/{asked}/task", Assignee="Ada", State="done").raise_for_status()
    page.goto(f"{node.url}/#//inbox")
    ben.say("it still burns", ReplyTo=asked, ThreadOnly=True)
    expect(page.locator("#inbox .why")).to_have_text("Task reopened")
    assert page.locator("#inbox h2 a > span").evaluate("name => name.scrollWidth <= name.clientWidth")
    photograph(page, "task-reopened")
    looks_right(page)


@pytest.mark.deep
def test_tasks_are_taken_and_listed_through_a_failover(
    new_context: NewContext, new_cluster: Callable[..., Cluster]
) -> None:
    cluster = new_cluster(3)
    for node in cluster:
        node.command = [*node.command, "--public-urls", ",".join(each.url for each in cluster)]
    home = cluster.start().leader()
    ben = Colleague(next(node for node in cluster if node is not home), "Ben")
    asked = ben.say("before")
    ben.do("PUT", f"/messages/{asked}/task", State="open")
    page = as_ada(new_context().pages[0], home)
    page.click("#to-room-tasks")
    expect(listed(page)).to_have_text(["before"])
    home.kill()
    control(row(page, asked), "Take").click()
    expect(control(page.locator("#beside"), "Ada")).to_be_visible(timeout=30_000)
    ben.do("PUT", f"/messages/{ben.say('after')}/task", Assignee="Ada")
    expect(page.locator("#to-room-tasks")).to_contain_text("2 open")
    expect(page.locator("#to-tasks")).to_have_text("Tasks 2")
    page.click("#to-tasks")
    expect(page.locator("#tasks-page .result p")).to_have_text(["after", "before"])
