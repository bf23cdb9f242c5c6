"""Has the kernel refuse nearly all system calls of this process, with a seccomp filter. That needs no privilege.

PDFium is C++, so a crafted file might take the process over. The process runs as the node's user, who may delete the
log and end the node, and limits of resources do not prevent that. libseccomp would be one more package to install.
"""

from cpython.exc cimport PyErr_SetFromErrno
from libc.errno cimport EPERM
from libc.stdint cimport uint8_t, uint16_t, uint32_t

cdef extern from "<sys/prctl.h>":
    enum: PR_SET_NO_NEW_PRIVS, PR_SET_SECCOMP
    int prctl(int option, unsigned long, unsigned long, unsigned long, unsigned long)

cdef extern from "<sys/syscall.h>":
    """
    static const int ALLOWED[] = {
        SYS_read, SYS_write, SYS_lseek, SYS_close, SYS_brk, SYS_mmap, SYS_mremap, SYS_mprotect, SYS_munmap,
        SYS_madvise, SYS_futex, SYS_getrandom, SYS_clock_gettime, SYS_rt_sigreturn, SYS_exit_group,
    };
    """
    const int ALLOWED[]

# These repeat the kernel's headers, which Alpine's C library does not bring along.
cdef uint16_t LOAD = 0x20, JUMP_IF_EQUAL = 0x15, JUMP_IF_SET = 0x45, RETURN = 0x06
cdef uint32_t NUMBER_AT = 0, ARCHITECTURE_AT = 4, IS_64_BIT = 0x80000000, REFUSE = 0x50000, ALLOW = 0x7FFF0000
cdef unsigned long MODE_FILTER = 2

cdef struct Instruction:
    uint16_t code
    uint8_t skipped_if_true, skipped_if_false
    uint32_t operand

cdef struct Program:
    uint16_t count
    Instruction *instructions


def cut_off():
    cdef Instruction instructions[32]
    cdef int count = sizeof(ALLOWED) // sizeof(int), at
    # A process can also make the calls of a 32-bit processor, whose numbers mean other things.
    instructions[0] = Instruction(LOAD, 0, 0, ARCHITECTURE_AT)
    instructions[1] = Instruction(JUMP_IF_SET, 0, count + 1, IS_64_BIT)
    instructions[2] = Instruction(LOAD, 0, 0, NUMBER_AT)
    for at in range(count):
        instructions[3 + at] = Instruction(JUMP_IF_EQUAL, count - at, 0, ALLOWED[at])
    instructions[3 + count] = Instruction(RETURN, 0, 0, REFUSE | EPERM)
    instructions[4 + count] = Instruction(RETURN, 0, 0, ALLOW)
    cdef Program program = Program(5 + count, &instructions[0])
    if prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) or prctl(PR_SET_SECCOMP, MODE_FILTER, <unsigned long>&program, 0, 0):
        PyErr_SetFromErrno(OSError)
