package dev.matriarch.config.pem;

import java.nio.ByteBuffer;
import java.security.PublicKey;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/** As much of ASN.1 as it takes to wrap and decrypt a private key. */
final class Der {
  private static final int INTEGER = 0x02;
  private static final int OCTETS = 0x04;
  private static final int SEQUENCE = 0x30;

  private Der() {}

  /**
   * Wraps a key in a traditional format as PKCS#8, by adding the algorithm identifier of the public
   * key.
   */
  static byte[] pkcs8(PublicKey ofSameKind, byte[] key) {
    var whole = ByteBuffer.wrap(ofSameKind.getEncoded());
    enter(whole);
    var kind = whole.slice();
    var length = enter(kind);
    var algorithm = Arrays.copyOf(bytes(whole.slice()), kind.position() + length);
    return value(SEQUENCE, value(INTEGER, new byte[1]), algorithm, value(OCTETS, key));
  }

  /** The values inside a sequence, each with its tag and length. */
  static List<byte[]> items(byte[] sequence) {
    var all = content(sequence);
    var rest = ByteBuffer.wrap(all);
    var items = new ArrayList<byte[]>();
    while (rest.hasRemaining()) {
      var start = rest.position();
      var length = enter(rest);
      rest.position(rest.position() + length);
      items.add(Arrays.copyOfRange(all, start, rest.position()));
    }
    return items;
  }

  static byte[] content(byte[] value) {
    var whole = ByteBuffer.wrap(value);
    var length = enter(whole);
    return bytes(whole.slice(whole.position(), length));
  }

  static boolean isSequence(byte[] value) {
    return value.length > 0 && value[0] == SEQUENCE;
  }

  /** Skips the tag and length of a value, and returns the length. */
  private static int enter(ByteBuffer from) {
    from.get();
    var length = from.get() & 0xff;
    if (length < 0x80) {
      return length;
    }
    var result = 0;
    for (var rest = length & 0x7f; rest > 0; rest--) {
      result = (result << 8) | (from.get() & 0xff);
    }
    return Objects.checkIndex(result, from.remaining() + 1);
  }

  private static byte[] bytes(ByteBuffer from) {
    var result = new byte[from.remaining()];
    from.get(result);
    return result;
  }

  private static byte[] value(int type, byte[]... parts) {
    var length = Arrays.stream(parts).mapToInt(it -> it.length).sum();
    var result = ByteBuffer.allocate(length + 4).put((byte) type);
    if (length >= 0x100) {
      result.put((byte) 0x82).put((byte) (length >> 8));
    } else if (length >= 0x80) {
      result.put((byte) 0x81);
    }
    result.put((byte) length);
    for (var part : parts) {
      result.put(part);
    }
    return Arrays.copyOf(result.array(), result.position());
  }
}
