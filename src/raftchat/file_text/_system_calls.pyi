"""Has the kernel refuse nearly all system calls of this process."""

def cut_off() -> None:
    """Leave this process only its memory and its open descriptors, for good. So it can import nothing more.

    Raises OSError where the kernel has no seccomp filters, as under QEMU.
    """
