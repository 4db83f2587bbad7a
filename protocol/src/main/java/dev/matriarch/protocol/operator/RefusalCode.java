package dev.matriarch.protocol.operator;

import java.util.Locale;

/** The refusals that a client handles specially, so that it need not match their messages. */
public enum RefusalCode {
  /** The request's own conditions exclude the member from a restart. */
  CONDITIONS_NOT_MET,

  /** A reinitialization needs {@code force}, which cancels the running clone. */
  CLONE_IN_PROGRESS,

  /** The same request to the current leader may succeed in a moment. */
  TRY_AGAIN,

  /** The answer came before the result, with the HTTP status of a failure. */
  NO_RESULT_YET;

  /** The released name. */
  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }
}
