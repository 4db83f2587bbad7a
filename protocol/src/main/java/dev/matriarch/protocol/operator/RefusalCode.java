package dev.matriarch.protocol.operator;

import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** The refusals that a client handles specially, so that it need not match their messages. */
public enum RefusalCode {
  /** The request's own conditions exclude the member from a restart. */
  CONDITIONS_NOT_MET,

  /** A reinitialization needs {@code force}, which cancels the running clone. */
  CLONE_IN_PROGRESS,

  /** The same request to the current leader may succeed in a moment. */
  TRY_AGAIN;

  /** The released name. */
  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** Empty for a code of a later version. */
  public static Optional<RefusalCode> named(String text) {
    return Stream.of(values()).filter(it -> it.text().equals(text)).findFirst();
  }

  /** The code of a refusal from an agent up to 0.4, which sends only these messages. */
  public static Optional<RefusalCode> ofOlderAgent(String message) {
    if (message.startsWith("conditions are not met: ")) {
      return Optional.of(CONDITIONS_NOT_MET);
    }
    if (message.equals("creating replica already in progress")) {
      return Optional.of(CLONE_IN_PROGRESS);
    }
    return message.contains(". Try again") || message.contains(". Send the request to the leader")
        ? Optional.of(TRY_AGAIN)
        : Optional.empty();
  }
}
