package dev.matriarch.protocol.record;

import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The mark of a stopped cluster whose members return to plain PostgreSQL. The last leader may then
 * run a primary without an agent, so the stop never ends and no other member is elected.
 *
 * <p>It is written in two steps, because a member's record may hold a change that no quorum has
 * accepted. The second step, wherever it is seen, proves that a quorum has the first.
 */
public enum HandBack {
  BEGUN,
  CONFIRMED;

  /** The key in the dynamic configuration. */
  public static final String KEY = "hand_back";

  /** Why a request is refused, and what to do instead. */
  public static final String REFUSAL =
      "the cluster is being handed back, and its last leader may be running without an agent. Run"
          + " `matriarch hand-back` on the remaining members.";

  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** Empty unless this dynamic configuration also stops the cluster. */
  public static Optional<HandBack> in(Map<String, Object> config) {
    return Stream.of(values())
        .filter(it -> it.text().equals(config.get(KEY)))
        .filter(_ -> ClusterRecord.isPause(config))
        .filter(_ -> config.containsKey(ClusterRecord.STOPPED_LEADER))
        .findFirst();
  }
}
