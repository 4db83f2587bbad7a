package dev.matriarch.protocol.sync;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.Incarnation;
import java.util.HexFormat;
import java.util.Optional;

/**
 * The {@code application_name} of a standby's incarnation: {@code <node>_<number>}, with 16
 * hexadecimal digits. For {@link Incarnation#OF_MEMBER} it is the plain member name, which a
 * Patroni leader expects.
 *
 * <p>The suffix keeps a name from having a special meaning in {@code synchronous_standby_names},
 * such as {@code *}, which matches every standby even when quoted.
 */
public final class IncarnationName {
  private static final int DIGITS = Long.BYTES * 2;

  /** PostgreSQL keeps 63 bytes of an application name. */
  public static final int NODE_MAX = 63 - 1 - DIGITS;

  private IncarnationName() {}

  /**
   * Whether PostgreSQL keeps the name unchanged. It truncates long names and replaces characters
   * that are not printable ASCII (PostgreSQL documentation, "application_name").
   */
  public static boolean canName(NodeId node) {
    var name = node.value();
    for (var i = 0; i < name.length(); i++) {
      if (name.charAt(i) < ' ' || name.charAt(i) > '~') {
        return false;
      }
    }
    return name.length() <= NODE_MAX;
  }

  /**
   * The name of an incarnation.
   *
   * @throws IllegalArgumentException unless {@link #canName} of its node
   */
  public static String format(Incarnation incarnation) {
    if (!canName(incarnation.node())) {
      throw new IllegalArgumentException(
          "'%s' is not a valid name for a synchronous standby. Use at most %d printable ASCII characters."
              .formatted(incarnation.node(), NODE_MAX));
    }
    return incarnation.isOfMember()
        ? incarnation.node().value()
        : incarnation.node() + "_" + HexFormat.of().toHexDigits(incarnation.number());
  }

  /** The name under which a standby connects: that of its member if its data has no ID. */
  public static String ofStandby(NodeId node, SyncMode mode, Optional<Long> id) {
    return id.filter(it -> Incarnation.isAssigned(it) && mode != SyncMode.OFF && canName(node))
        .map(it -> format(new Incarnation(node, it)))
        .orElse(node.value());
  }

  /** A name that is in no synchronous set, with the built-in election or with etcd. */
  public static String unconfirming(NodeId node) {
    return node + " starting";
  }

  /** The incarnation with this application name; empty if none can have it. */
  public static Optional<Incarnation> parse(String name) {
    return numbered(name)
        .or(() ->
            Optional.of(name)
                .filter(it -> !it.isBlank() && !it.equals("*"))
                .filter(it -> !it.equals(StandbyNames.PLACEHOLDER))
                .map(NodeId::new)
                .filter(IncarnationName::canName)
                .map(Incarnation::ofMember));
  }

  private static Optional<Incarnation> numbered(String name) {
    var cut = name.length() - DIGITS - 1;
    if (cut < 1 || name.charAt(cut) != '_' || name.substring(0, cut).isBlank()) {
      return Optional.empty();
    }
    var node = new NodeId(name.substring(0, cut));
    try {
      var number = HexFormat.fromHexDigitsToLong(name, cut + 1, name.length());
      return canName(node) ? Optional.of(new Incarnation(node, number)) : Optional.empty();
    } catch (NumberFormatException e) {
      return Optional.empty();
    }
  }
}
