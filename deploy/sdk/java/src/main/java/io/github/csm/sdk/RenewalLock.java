package io.github.csm.sdk;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps two programs from renewing the same file. Like {@code csm app refresh} and the other SDKs, it takes a record lock on
 * .NAME.csm-lock beside the file.
 */
final class RenewalLock implements AutoCloseable {
  private static final Duration WAIT = Duration.ofSeconds(30);
  private static final Duration POLL = Duration.ofMillis(50);

  /** Closing any channel of a file releases the whole process's lock, so only one thread at a time may open it. */
  private static final Set<Path> OPEN = ConcurrentHashMap.newKeySet();

  private final Path file;
  private final FileChannel channel;

  private RenewalLock(Path file, FileChannel channel) {
    this.file = file;
    this.channel = channel;
  }

  /** Waits until no other program or thread renews the file. */
  static RenewalLock acquire(Path path) throws IOException {
    var target = Files.exists(path) ? path.toRealPath() : path.toAbsolutePath();
    var file = target.getParent().toRealPath().resolve("." + target.getFileName() + ".csm-lock");
    var start = System.nanoTime();

    while (System.nanoTime() - start < WAIT.toNanos()) {
      var lock = tryAcquire(file);
      if (lock != null) {
        return lock;
      }

      try {
        Thread.sleep(POLL);
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted while another program was renewing " + path);
      }
    }
    throw new IOException("another program is renewing " + path);
  }

  /** Returns null if the lock is taken. */
  private static RenewalLock tryAcquire(Path file) throws IOException {
    if (!OPEN.add(file)) {
      return null;
    }

    FileChannel channel = null;
    var locked = false;
    try {
      channel = open(file);
      locked = channel.tryLock() != null;
      return locked ? new RenewalLock(file, channel) : null;
    } finally {
      if (!locked) {
        release(file, channel);
      }
    }
  }

  /** Another user who could read the file could also hold a lock on it. */
  private static FileChannel open(Path file) throws IOException {
    var options = Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    if (!file.getFileSystem().supportedFileAttributeViews().contains("posix")) {
      return FileChannel.open(file, options);
    }
    return FileChannel.open(file, options, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
  }

  private static void release(Path file, FileChannel channel) throws IOException {
    try {
      if (channel != null) {
        channel.close();
      }
    } finally {
      OPEN.remove(file);
    }
  }

  @Override
  public void close() throws IOException {
    release(file, channel);
  }
}
