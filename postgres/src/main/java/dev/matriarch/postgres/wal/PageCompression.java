package dev.matriarch.postgres.wal;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.matriarch.postgres.os.NativeFunction;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * The methods of {@code wal_compression}. LZ4 and Zstandard use the libraries that PostgreSQL does.
 */
public enum PageCompression {
  NONE,
  PGLZ,
  LZ4,
  ZSTD;

  private static final Optional<NativeFunction> LZ4_FUNCTION =
      load("liblz4.so.1", "LZ4_decompress_safe");
  private static final Optional<NativeFunction> ZSTD_FUNCTION =
      load("libzstd.so.1", "ZSTD_decompress");

  @SuppressWarnings("restricted")
  private static Optional<NativeFunction> load(String library, String name) {
    try {
      return SymbolLookup.libraryLookup(library, Arena.global())
          .find(name)
          .map(NativeFunction::new);
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
  }

  /** Fills {@code out}; false if this host lacks the library. */
  boolean decompress(ByteBuffer in, byte[] out) {
    switch (this) {
      case NONE -> in.get(0, out);
      case PGLZ -> pglz(in.duplicate(), out);
      case LZ4, ZSTD -> {
        var function = this == LZ4 ? LZ4_FUNCTION : ZSTD_FUNCTION;
        return function.isPresent() && call(function.get(), in, out);
      }
    }
    return true;
  }

  private boolean call(NativeFunction function, ByteBuffer in, byte[] out) {
    try (var arena = Arena.ofConfined()) {
      var source = arena.allocate(in.limit()).copyFrom(MemorySegment.ofBuffer(in));
      var target = arena.allocate(out.length);
      var bytes =
          this == LZ4
              ? function.call(source.address(), target.address(), in.limit(), out.length)
              : function.call(target.address(), out.length, source.address(), in.limit());
      MemorySegment.copy(target, JAVA_BYTE, 0, out, 0, out.length);
      return bytes == out.length;
    }
  }

  /** Each bit of a control byte says whether a literal follows, or a reference to earlier bytes. */
  private static void pglz(ByteBuffer in, byte[] out) {
    var at = 0;
    while (at < out.length) {
      var control = in.get();
      for (var bit = 0; bit < Byte.SIZE && at < out.length; bit++) {
        if ((control >> bit & 1) == 0) {
          out[at++] = in.get();
          continue;
        }
        var first = in.get();
        var distance = (first & 0xF0) << 4 | Byte.toUnsignedInt(in.get());
        var length = 3 + (first & 0x0F) + ((first & 0x0F) == 0x0F ? in.get() & 0xFF : 0);
        for (var end = Math.min(at + length, out.length); at < end; at++) {
          out[at] = out[at - distance];
        }
      }
    }
  }
}
