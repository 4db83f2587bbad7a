package dev.matriarch.protocol.password;

import dev.matriarch.protocol.record.MajorityRecovery;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The latest rotation of one account. The component names are stored, and sent to other agents.
 *
 * @param serial counts the account's rotations, from the first term of the last {@link
 *     MajorityRecovery}: the lost members may have rotations that the survivor never saw
 * @param former the last few passwords, newest first. A server that lags, or was restored, may
 *     still have one
 * @param known the fingerprints of this password and of all earlier ones
 */
@RecordBuilder
public record Rotation(
    long serial, Phase phase, String password, List<String> former, List<Long> known)
    implements RotationBuilder.With {
  private static final int FORMER_MAX = 5;

  /** A rotation that a lost leader has only staged yields to one that was activated. */
  private static final Comparator<Rotation> ORDER =
      Comparator.comparingLong(Rotation::serial)
          .thenComparing(Rotation::phase)
          .thenComparing(Rotation::password);

  public enum Phase {
    /** The old password is in effect, and the new one is known. */
    STAGED,
    /** The new password is in effect, and the REST API still accepts the old one. */
    ACTIVE,
    DONE
  }

  public Rotation {
    Objects.requireNonNull(phase);
    Objects.requireNonNull(password);
    former = List.copyOf(former);
    known = List.copyOf(known);
  }

  /** Stages {@code password} as the successor of {@code inEffect}, in the leader's term. */
  public static Rotation after(
      Optional<Rotation> previous, long term, String inEffect, String password) {
    return new Rotation(
        Math.max(previous.map(Rotation::serial).orElse(0L), MajorityRecovery.firstTerm(term)) + 1,
        Phase.STAGED,
        password,
        Stream.concat(Stream.of(inEffect), previous.stream().flatMap(Rotation::all))
            .distinct()
            .limit(FORMER_MAX)
            .toList(),
        Stream.concat(
                previous.stream().flatMap(it -> it.known.stream()),
                Stream.of(inEffect, password).map(Rotation::fingerprint))
            .distinct()
            .toList());
  }

  /** The later one. It also replaces the other's passwords, which a member may be using. */
  Rotation merge(Rotation other) {
    if (ORDER.compare(this, other) < 0) {
      return other.merge(this);
    }
    return with()
        .former(Stream.concat(former.stream(), other.all().filter(it -> !replaces(it))).toList())
        .known(Stream.concat(known.stream(), other.known.stream()).distinct().toList())
        .build();
  }

  public Rotation in(Phase next) {
    return withPhase(next);
  }

  /** Whether it overrides a configured password. An unknown one is the operator's later choice. */
  public boolean replaces(String configured) {
    return known.contains(fingerprint(configured));
  }

  public String inEffect() {
    return phase == Phase.STAGED ? former.getFirst() : password;
  }

  /** What to try when a PostgreSQL server rejects the password in effect. */
  public List<String> fallbacks() {
    return all().filter(it -> !it.equals(inEffect())).toList();
  }

  /** The second password of the REST API, for members that are one phase ahead or behind. */
  public Optional<String> alsoAccepted() {
    return switch (phase) {
      case STAGED -> Optional.of(password);
      case ACTIVE -> Optional.of(former.getFirst());
      case DONE -> Optional.empty();
    };
  }

  private Stream<String> all() {
    return Stream.concat(Stream.of(password), former.stream());
  }

  /** FNV-1a. It only saves space, and is as confidential as the password. */
  public static long fingerprint(String text) {
    return text.chars()
        .asLongStream()
        .reduce(0xcbf29ce484222325L, (hash, it) -> (hash ^ it) * 0x100000001b3L);
  }

  @Override
  public String toString() {
    return "Rotation[%d, %s]".formatted(serial, phase);
  }
}
