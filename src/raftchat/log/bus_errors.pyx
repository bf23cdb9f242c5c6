"""Handles SIGBUS, which a process gets when it touches a mapped page that the disk cannot read.

A page of a read-only segment or table file is covered with a page of 0xFF. Its readers verify checksums at each use, so
they raise CorruptLog as for any damage. The file itself is not changed.

In two cases the process ends instead, and leaves the file's name. A cover in a writable mapping would swallow appends,
or pass for a torn tail. And an index is not verified at each use, so a cover could hide messages.

The handler looks the address up in /proc/self/maps, so mapping a file and reading it cost nothing extra.
"""

import os

cdef extern from *:
    r"""
    #include <fcntl.h>
    #include <sched.h>
    #include <signal.h>
    #include <sys/mman.h>

    #define COVERS_MAX 8192  /* Each takes up to three of the 65,530 mappings that a process may have. */
    #define EXIT_CORRUPT 4

    /* `original` is a second mapping of the covered page, with which the cover can be undone. */
    static struct { char *page, *original; } covers[COVERS_MAX];
    static size_t cover_count, page_bytes;
    static char is_locked, report_path[PATH_MAX], maps_line[PATH_MAX + 256];
    static struct sigaction earlier_action;

    /* No holder touches a mapped file, so the handler never waits for its own thread. */
    static void lock_covers(void) { while (__atomic_test_and_set(&is_locked, __ATOMIC_ACQUIRE)) sched_yield(); }
    static void unlock_covers(void) { __atomic_clear(&is_locked, __ATOMIC_RELEASE); }

    /* Returns the page's line of /proc/self/maps, from its permissions to its path; or an empty string. */
    static const char *describe_mapping(const char *page) {
        static char block[4096];
        char *rest;
        size_t length = 0;
        ssize_t count;
        int fd = open("/proc/self/maps", O_RDONLY | O_CLOEXEC);
        while ((count = read(fd, block, sizeof block)) > 0) {
            for (ssize_t at = 0; at < count; at++) {
                if (block[at] != '\n') {
                    if (length < sizeof maps_line - 1) maps_line[length++] = block[at];
                    continue;
                }
                maps_line[length] = 0;
                length = 0;
                if (strtoul(maps_line, &rest, 16) <= (size_t)page && (size_t)page < strtoul(rest + 1, &rest, 16)) {
                    close(fd);
                    return rest + 1;
                }
            }
        }
        close(fd);
        return "";
    }

    static int move_page(char *from, char *to) {
        return mremap(from, page_bytes, page_bytes, MREMAP_MAYMOVE | MREMAP_FIXED, to) != MAP_FAILED;
    }

    static int cover_page(char *page) {
        char *original = mremap(page, 0, page_bytes, MREMAP_MAYMOVE);
        char *cover = mmap(NULL, page_bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
        if (cover_count == COVERS_MAX || original == MAP_FAILED || cover == MAP_FAILED) return 0;
        /* Filled before it is moved into place, so that no other thread sees zeros there. */
        memset(cover, 0xFF, page_bytes);
        if (!move_page(cover, page)) return 0;
        covers[cover_count].page = page;
        covers[cover_count++].original = original;
        return 1;
    }

    static int write_text(int fd, const char *before, const char *text, const char *after) {
        return write(fd, before, strlen(before)) > 0 && write(fd, text, strlen(text)) > 0
            && write(fd, after, strlen(after)) > 0;
    }

    /* Returns whether the access can be repeated. */
    static int survive_fault(char *page) {
        for (size_t at = 0; at < cover_count; at++) {
            if (covers[at].page == page) return 1;  /* Another thread was faster. */
        }
        const char *mapping = describe_mapping(page), *name = strrchr(mapping, '/');
        if (name == NULL || mapping[3] != 's') return 0;
        if (mapping[1] != 'w' && (strstr(name, ".log") || strstr(name, ".table")) && cover_page(page)) return 1;
        if (!report_path[0]) {
            write_text(2, "raft-chat: ", strchr(mapping, '/'), ": the disk cannot read this file\n");
            _exit(EXIT_CORRUPT);
        }
        write_text(open(report_path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600), "[\"", name + 1, "\"]");
        return 0;
    }

    static void on_bus_error(int number, siginfo_t *info, void *context) {
        int saved_errno = errno;
        lock_covers();
        if (info->si_code != BUS_ADRERR || !survive_fault((char *)((size_t)info->si_addr & ~(page_bytes - 1)))) {
            sigaction(SIGBUS, &earlier_action, NULL);
            raise(SIGBUS);
        }
        unlock_covers();
        errno = saved_errno;
    }

    static void install_handler(const char *path) {
        struct sigaction action = {.sa_sigaction = on_bus_error, .sa_flags = SA_SIGINFO}, found;
        page_bytes = sysconf(_SC_PAGESIZE);
        strncpy(report_path, path, sizeof report_path - 1);
        sigaction(SIGBUS, &action, &found);
        if (found.sa_sigaction != on_bus_error) earlier_action = found;
    }

    static size_t remove_covers(size_t start, size_t size) {
        lock_covers();
        size_t removed = 0;
        for (size_t at = cover_count; at-- > 0;) {
            if ((size_t)covers[at].page - start >= size) continue;
            if (!move_page(covers[at].original, covers[at].page)) munmap(covers[at].original, page_bytes);
            covers[at] = covers[--cover_count];
            removed++;
        }
        unlock_covers();
        return removed;
    }
    """
    void install_handler(const char *path)
    size_t remove_covers(size_t start, size_t size)


def install(report_path=""):
    install_handler(os.fsencode(report_path))


def uncover(size_t start=0, size_t size=<size_t>-1):
    return remove_covers(start, size)
