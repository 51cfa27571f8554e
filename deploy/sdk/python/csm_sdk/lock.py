"""Keeps two programs from renewing the same file."""

import errno
import os
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

if sys.platform == "win32":
    import msvcrt
else:
    import fcntl

_WAIT_SECONDS = 30
_POLL_SECONDS = 0.05

# A record lock belongs to the whole process, so its threads need a lock of their own.
_thread_locks: dict[Path, threading.Lock] = {}


@contextmanager
def renewal_lock(path: str | os.PathLike[str]) -> Iterator[None]:
    """Waits until no other program renews the file. Like `csm app refresh` and the other SDKs, it takes a record lock on
    .NAME.csm-lock beside the file."""
    target = Path(path).resolve()
    busy = TimeoutError(f"another program is renewing {target}")
    deadline = time.monotonic() + _WAIT_SECONDS

    with ExitStack() as held:
        thread_lock = _thread_locks.setdefault(target, threading.Lock())
        if not thread_lock.acquire(timeout=_WAIT_SECONDS):
            raise busy
        held.callback(thread_lock.release)

        descriptor = os.open(target.with_name(f".{target.name}.csm-lock"), os.O_RDWR | os.O_CREAT, 0o600)
        held.callback(os.close, descriptor)

        while not _try_lock(descriptor):
            if time.monotonic() > deadline:
                raise busy
            time.sleep(_POLL_SECONDS)
        yield


def _try_lock(descriptor: int) -> bool:
    try:
        if sys.platform == "win32":
            msvcrt.locking(descriptor, msvcrt.LK_NBLCK, 1)
        else:
            fcntl.lockf(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except OSError as error:
        if error.errno in (errno.EAGAIN, errno.EACCES):
            return False
        raise
    return True
