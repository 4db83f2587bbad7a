package dev.matriarch.protocol.mode;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * How far an operator has taken the cluster out of the agents' control. Only this type interprets
 * the three keys of the dynamic configuration that store it.
 *
 * <p>Each mode includes the one before it, so ask {@link #isPaused} instead of comparing with
 * {@link #PAUSED}: only the pause keeps the voters from electing a leader in a stopped cluster.
 *
 * <p>A key counts only together with those before it. For example, {@code patronictl resume}
 * removes {@code pause} from a stopped cluster in etcd, and leaves {@code stopped_leader}. That
 * cluster is running, and the leftover key must not turn its next pause into a stop. A confirmed
 * hand-back is the exception: whoever removes {@code pause} in etcd, its primary keeps running.
 */
public enum Mode {
  RUNNING,
  /** Automatic failover is disabled, and the operator starts and stops PostgreSQL. */
  PAUSED,
  /** The agents keep PostgreSQL down. */
  STOPPED,
  /** The stop never ends, and only the last leader can be elected. */
  HANDING_BACK,
  /**
   * The last leader may run a primary without an agent. This is a second step, because a member's
   * record may hold a change that no quorum has accepted. Wherever it is seen, it proves that a
   * quorum has the first.
   */
  HANDED_BACK;

  public static final String PAUSE_KEY = "pause";
  public static final String LEADER_KEY = "stopped_leader";
  public static final String HAND_BACK_KEY = "hand_back";

  private static final List<String> KEYS = List.of(PAUSE_KEY, LEADER_KEY, HAND_BACK_KEY);
  private static final Set<String> TRUE = Set.of("true", "on", "yes", "1");
  private static final String BEGUN = "begun";
  private static final String CONFIRMED = "confirmed";

  /** The mode that a dynamic configuration asks for. Any content is accepted. */
  public static Mode of(Map<?, ?> config) {
    return !text(config, LEADER_KEY).isBlank() && text(config, HAND_BACK_KEY).equals(CONFIRMED)
        ? HANDED_BACK
        : spelledOut(config);
  }

  /** The mode that has all of its keys, and that Patroni therefore takes for a pause too. */
  private static Mode spelledOut(Map<?, ?> config) {
    if (!TRUE.contains(text(config, PAUSE_KEY).strip().toLowerCase(Locale.ROOT))) {
      return RUNNING;
    }
    if (text(config, LEADER_KEY).isBlank()) {
      return PAUSED;
    }
    return switch (text(config, HAND_BACK_KEY)) {
      case BEGUN -> HANDING_BACK;
      case CONFIRMED -> HANDED_BACK;
      default -> STOPPED;
    };
  }

  /** YAML reads {@code on} as a Boolean, and a member's name such as {@code 1} as a number. */
  private static String text(Map<?, ?> config, String key) {
    var value = config.get(key);
    return value instanceof String || value instanceof Number || Boolean.TRUE.equals(value)
        ? String.valueOf(value)
        : "";
  }

  public boolean isPaused() {
    return includes(PAUSED);
  }

  public boolean isStopped() {
    return includes(STOPPED);
  }

  public boolean isHandingBack() {
    return includes(HANDING_BACK);
  }

  public boolean includes(Mode other) {
    return compareTo(other) >= 0;
  }

  /** This mode, but at least {@link #PAUSED} if another source reports a pause. */
  public Mode orPaused(boolean isReported) {
    return isReported && !isPaused() ? PAUSED : this;
  }

  /** The name of the last leader, if this configuration stops the cluster. */
  public static Optional<String> lastLeader(Map<String, ?> config) {
    return Optional.of(text(config, LEADER_KEY)).filter(_ -> of(config).isStopped());
  }

  /** A copy of {@code config} in this mode. {@code leader} is stored only with a stop. */
  public Map<String, Object> storedIn(Map<String, Object> config, String leader) {
    var stored = resumed(config);
    if (isPaused()) {
      stored.put(PAUSE_KEY, true);
    }
    if (isStopped()) {
      stored.put(LEADER_KEY, leader);
    }
    if (isHandingBack()) {
      stored.put(HAND_BACK_KEY, this == HANDED_BACK ? CONFIRMED : BEGUN);
    }
    return stored;
  }

  /** A copy of {@code config} that is paused or running. Pausing does not end a stop. */
  public static Map<String, Object> withPause(Map<String, Object> config, boolean on) {
    if (!on) {
      return resumed(config);
    }
    var paused = withoutLeftovers(config);
    paused.put(PAUSE_KEY, true);
    return paused;
  }

  /** {@link #withPause} as the body of {@code PATCH /config}. */
  public static String pausePatch(boolean on) {
    return "{\"%s\": %s}".formatted(PAUSE_KEY, on ? "true" : "null");
  }

  /** A copy of {@code config} without the three keys. */
  public static <V> Map<String, V> resumed(Map<String, V> config) {
    var resumed = new LinkedHashMap<>(config);
    KEYS.forEach(resumed::remove);
    return resumed;
  }

  /** A copy of {@code config} without the keys of a stop that have no effect. */
  public static Map<String, Object> withoutLeftovers(Map<String, Object> config) {
    var kept = new LinkedHashMap<>(config);
    of(config).ignoredKeys().forEach(kept::remove);
    return kept;
  }

  /** What to store if {@code wanted} replaces {@code current}, whose leftovers it may repeat. */
  public static Map<String, Object> toStore(
      Map<String, Object> current, Map<String, Object> wanted) {
    var stored = new LinkedHashMap<>(wanted);
    of(current).ignoredKeys().forEach(key -> stored.remove(key, current.get(key)));
    spelledOut(stored).ignoredKeys().forEach(stored::remove);
    return stored;
  }

  private List<String> ignoredKeys() {
    return switch (this) {
      case RUNNING, PAUSED -> List.of(LEADER_KEY, HAND_BACK_KEY);
      case STOPPED -> List.of(HAND_BACK_KEY);
      case HANDING_BACK, HANDED_BACK -> List.of();
    };
  }
}
