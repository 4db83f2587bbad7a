package dev.matriarch.app.cli.top;

import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** A queue of key presses. */
final class Keys {
  static final char UP = '\u2191';
  static final char DOWN = '\u2193';

  /** Marks the end of the input. */
  static final char END = '\u0004';

  private static final int ESCAPE = 27;

  private final BlockingQueue<Character> pressed = new LinkedBlockingQueue<>();
  private final InputStream in;

  Keys(InputStream in) {
    this.in = in;
    Thread.ofPlatform().daemon().name("keys").start(this::read);
  }

  /** The next key; empty on timeout. */
  Optional<Character> next(long millis) throws InterruptedException {
    return Optional.ofNullable(pressed.poll(millis, TimeUnit.MILLISECONDS));
  }

  private void read() {
    try {
      for (var key = in.read(); key >= 0; key = in.read()) {
        pressed.add(key == ESCAPE ? arrow() : (char) key);
      }
    } catch (IOException gone) {
      // Treated as the end of the input.
    }
    pressed.add(END);
  }

  /** Decodes an arrow key such as {@code ESC [ A}. Escape alone means "no". */
  private char arrow() throws IOException {
    if (in.available() < 2) {
      return 'n';
    }
    var _ = in.read();
    return switch (in.read()) {
      case 'A' -> UP;
      case 'B' -> DOWN;
      default -> ' ';
    };
  }
}
