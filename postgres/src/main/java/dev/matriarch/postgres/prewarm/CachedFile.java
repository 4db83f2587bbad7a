package dev.matriarch.postgres.prewarm;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.matriarch.postgres.os.NativeFunction;
import dev.matriarch.postgres.os.PosixCalls;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.function.LongBinaryOperator;

/**
 * The blocks of one file in the kernel's page cache. A missing file has no blocks.
 *
 * <p>All access is by system calls. Reading a mapping would fail when the file is truncated, and on
 * a hung disk it would block the garbage collector. Interrupting a {@code FileChannel} would block
 * there too.
 */
final class CachedFile implements AutoCloseable {
  private static final int ENOENT = 2;
  private static final int PROT_NONE = 0;
  private static final int MAP_SHARED = 1;
  private static final int FADV_RANDOM = 1;
  private static final int FADV_WILLNEED = 3;

  private static final NativeFunction MMAP = NativeFunction.named("mmap");
  private static final NativeFunction MUNMAP = NativeFunction.named("munmap");
  private static final NativeFunction MINCORE = NativeFunction.named("mincore");
  private static final NativeFunction FADVISE = NativeFunction.named("posix_fadvise");
  private static final NativeFunction SENDFILE = NativeFunction.named("sendfile");
  private static final NativeFunction GETPAGESIZE = NativeFunction.named("getpagesize");

  private static final int PAGE_SHIFT = Integer.numberOfTrailingZeros(GETPAGESIZE.call());
  private static final int NULL_DEVICE = PosixCalls.openForWriting("/dev/null");

  private final Path path;
  private final long blockBytes;
  private final int descriptor;
  private final int blocks;

  CachedFile(Path path, int blockBytes) throws IOException {
    this.path = path;
    this.blockBytes = blockBytes;
    var length = path.toFile().length();
    descriptor = length == 0 ? -ENOENT : PosixCalls.openForReading(path.toString());
    if (descriptor == -ENOENT) {
      blocks = 0;
    } else {
      check("open", descriptor);
      blocks = (int) (length / blockBytes);
      // The kernel's readahead would fill the cache with cold neighbors.
      var _ = FADVISE.call(descriptor, 0L, 0L, FADV_RANDOM);
    }
  }

  int blocks() {
    return blocks;
  }

  /** The blocks that are in the cache. Asking neither reads them nor counts as a use. */
  BitSet resident() throws IOException {
    var resident = new BitSet(blocks);
    if (blocks > 0) {
      var pages = pages(blocks * blockBytes);
      for (var block = 0; block < blocks; block++) {
        var start = block * blockBytes;
        if ((pages[(int) (start >> PAGE_SHIFT)]
                & pages[(int) ((start + blockBytes - 1) >> PAGE_SHIFT)]
                & 1)
            != 0) {
          resident.set(block);
        }
      }
    }
    return resident;
  }

  private byte[] pages(long length) throws IOException {
    var address = MMAP.callForAddress(0L, length, PROT_NONE, MAP_SHARED, descriptor, 0L);
    check("map", address);
    try (var arena = Arena.ofConfined()) {
      var pages = arena.allocate((length >> PAGE_SHIFT) + 1);
      check("examine", MINCORE.call(address, length, pages.address()));
      return pages.toArray(JAVA_BYTE);
    } finally {
      var _ = MUNMAP.call(address, length);
    }
  }

  /** Requests all the blocks from the disk at once, and waits for them. */
  void read(BitSet wanted) throws IOException {
    forEachRange(
        wanted, (offset, length) -> FADVISE.call(descriptor, offset, length, FADV_WILLNEED));
    touch(wanted);
  }

  /** Marks the blocks as recently used, without copying them. */
  void touch(BitSet wanted) throws IOException {
    try (var arena = Arena.ofConfined()) {
      var position = arena.allocate(JAVA_LONG);
      forEachRange(
          wanted,
          (offset, length) -> {
            position.set(JAVA_LONG, 0, offset);
            return SENDFILE.call(NULL_DEVICE, descriptor, position.address(), length);
          });
    }
  }

  private void forEachRange(BitSet wanted, LongBinaryOperator call) throws IOException {
    for (var start = wanted.nextSetBit(0); start >= 0; ) {
      var end = wanted.nextClearBit(start);
      check("read", call.applyAsLong(start * blockBytes, (end - start) * blockBytes));
      start = wanted.nextSetBit(end);
    }
  }

  private void check(String action, long result) throws IOException {
    if (result < 0) {
      throw new IOException("could not %s %s: errno %d".formatted(action, path, -result));
    }
  }

  @Override
  public void close() {
    if (descriptor >= 0) {
      var _ = PosixCalls.close(descriptor);
    }
  }
}
