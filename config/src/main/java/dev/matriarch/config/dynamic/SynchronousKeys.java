package dev.matriarch.config.dynamic;

import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.protocol.sync.CrossSite;
import dev.matriarch.protocol.sync.IncarnationName;
import dev.matriarch.protocol.sync.Placement;
import dev.matriarch.protocol.sync.Strictness;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.protocol.sync.SyncPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SequencedMap;
import java.util.function.Predicate;

/**
 * The keys of synchronous replication in the dynamic configuration; names and meanings are
 * Patroni's, except for {@code synchronous_catchup_timeout} and {@link
 * Strictness#AFTER_FIRST_STANDBY}, and so is the default, off.
 */
public final class SynchronousKeys {
  /** The hint for a member name that is not valid for a synchronous standby. */
  public static final String BAD_NAME =
      ("This is not a valid name for a synchronous standby. Use at most %d printable ASCII"
              + " characters, or set synchronous_mode to off.")
          .formatted(IncarnationName.NODE_MAX);

  public static final String MODE = "synchronous_mode";
  public static final String STRICT = "synchronous_mode_strict";

  private static final int SYNCHRONOUS_TTL_SECONDS = 15;
  private static final String NODE_COUNT = "synchronous_node_count";
  private static final String LAG = "maximum_lag_on_syncnode";
  private static final String CATCH_UP = "synchronous_catchup_timeout";

  private static final String STRICT_VALUES = "true, false or " + Strictness.DEFAULT_TEXT;

  private static final String CROSS_SITE = "synchronous_cross_site";
  private static final String CROSS_SITE_VALUES =
      "any, local_only, prefer_local, balanced, prefer_remote or remote_only";

  private static final List<Key> KEYS =
      List.of(
          new Key(
              CROSS_SITE,
              value -> crossSite(value).isPresent(),
              "Specify " + CROSS_SITE_VALUES + "."),
          new Key(
              MODE,
              value -> mode(value).isPresent(),
              "Specify off, on or quorum (false means off, true means on)."),
          new Key(
              STRICT,
              value -> strictness(value).isPresent(),
              "Specify " + STRICT_VALUES + " (on, off, yes and no are also accepted)."),
          new Key(
              NODE_COUNT,
              value -> Quantity.integer(value).filter(count -> count >= 1).isPresent(),
              "Specify the number of synchronous standbys, an integer of at least 1."),
          new Key(
              CATCH_UP,
              value -> Quantity.duration(value).filter(time -> !time.isNegative()).isPresent(),
              "Specify a time in seconds or with a unit, such as '15s', or 0 not to wait."),
          new Key(
              LAG,
              value -> Quantity.bytes(value).filter(bytes -> bytes >= -1).isPresent(),
              "Specify a size in bytes or with a unit, such as '16MB', or -1 for no limit."));

  private record Key(String name, Predicate<Object> usable, String allowed) {}

  private SynchronousKeys() {}

  /** Reads the synchronous replication settings from a dynamic configuration. */
  public static SyncPolicy policy(Map<String, Object> configuration) {
    var warnings = new ArrayList<String>();
    return read(new DynamicValues("", configuration, warnings), warnings);
  }

  /**
   * A failover in synchronous mode does not wait for the lease, so a long one costs nothing and
   * carries the primary through a network outage. It is written into the configuration, where
   * agents of every version read it, and clusters that exist keep their {@code ttl}.
   */
  public static Map<String, Object> withLease(Map<String, Object> dcs) {
    var result = new LinkedHashMap<>(dcs);
    if (policy(dcs).mode() != SyncMode.OFF) {
      result.putIfAbsent("ttl", SYNCHRONOUS_TTL_SECONDS);
    }
    return result;
  }

  /**
   * The {@code synchronous_mode_strict} of a new cluster with this many PostgreSQL servers. With
   * two, any failure would block writes.
   */
  public static Object strictFor(long servers) {
    return servers > 2 ? Strictness.DEFAULT_TEXT : false;
  }

  /** The keys whose values protect commits better than their defaults would. */
  static List<String> enabledKeys(SyncPolicy policy) {
    if (policy.mode() == SyncMode.OFF) {
      return List.of();
    }
    var keys = new ArrayList<>(List.of(MODE));
    if (policy.strictness() != Strictness.OFF) {
      keys.add(STRICT);
    }
    if (policy.nodeCount() > 1) {
      keys.add(NODE_COUNT);
    }
    if (!policy.placement().equals(Placement.of(CrossSite.ANY))) {
      keys.add(CROSS_SITE);
    }
    return List.copyOf(keys);
  }

  /**
   * Replaces invalid values, with a warning. An invalid mode becomes a synchronous one, since the
   * user evidently wanted to prevent data loss. Other keys get their defaults.
   */
  static SyncPolicy read(DynamicValues root, List<String> warnings) {
    root.known(MODE, "off, on or quorum");
    var written = root.value(MODE);
    var mode = written.flatMap(SynchronousKeys::mode);
    if (written.isPresent() && mode.isEmpty()) {
      warnings.add(MODE + " is not off, on or quorum: quorum is used instead, as the safe choice");
    }
    var lag = root.read(LAG, "no limit", "a size", Quantity::bytes).filter(bytes -> bytes > 0);
    return new SyncPolicy(
        mode.orElse(written.isPresent() ? SyncMode.QUORUM : SyncMode.OFF),
        root.read(STRICT, "false", STRICT_VALUES, SynchronousKeys::strictness)
            .orElse(Strictness.OFF),
        root.integer(NODE_COUNT, 1, 1),
        lag.map(OptionalLong::of).orElseGet(OptionalLong::empty),
        SyncPolicy.GRACE_PERIOD,
        Placement.of(
            root.read(CROSS_SITE, "any", CROSS_SITE_VALUES, SynchronousKeys::crossSite)
                .orElse(CrossSite.ANY)),
        root.duration(CATCH_UP, SyncPolicy.CATCH_UP_TIMEOUT, Duration.ZERO));
  }

  /**
   * The invalid keys of a configuration file, each with a hint. A typo here could lose acknowledged
   * commits, so it is rejected while the user can still correct it.
   */
  public static SequencedMap<String, String> problems(Map<String, Object> written) {
    var problems = new LinkedHashMap<String, String>();
    for (var key : KEYS) {
      Optional.ofNullable(written.get(key.name()))
          .filter(value -> !key.usable().test(value))
          .ifPresent(_ -> problems.put(key.name(), key.allowed()));
    }
    return problems;
  }

  private static Optional<CrossSite> crossSite(Object json) {
    return Arrays.stream(CrossSite.values())
        .filter(it -> it.text().equalsIgnoreCase(json.toString().strip()))
        .findFirst();
  }

  private static Optional<Strictness> strictness(Object json) {
    if (json.toString().strip().equalsIgnoreCase(Strictness.DEFAULT_TEXT)) {
      return Optional.of(Strictness.AFTER_FIRST_STANDBY);
    }
    return Quantity.truth(json).map(on -> on ? Strictness.ALWAYS : Strictness.OFF);
  }

  private static Optional<SyncMode> mode(Object json) {
    if (json.toString().strip().toLowerCase(Locale.ROOT).equals("quorum")) {
      return Optional.of(SyncMode.QUORUM);
    }
    return Quantity.truth(json).map(on -> on ? SyncMode.PRIORITY : SyncMode.OFF);
  }
}
