package dev.matriarch.protocol.password;

import java.util.Optional;

/**
 * The order of a rotation on the leader. The next step follows from the stored phase alone, so any
 * later leader can continue.
 *
 * <p>A phase begins only when a majority and all reachable members have stored the one before. No
 * server therefore has a password that a member in contact with the cluster does not know.
 */
public final class RotationSteps {
  public sealed interface Step {}

  /** Store this on the leader. */
  public record Save(Rotation rotation) implements Step {}

  /** Have a majority and all reachable members store the leader's rotation. */
  public record Share() implements Step {}

  /** Give the role the password in effect on the primary; see also {@link LookupLogins}. */
  public record AlterRole() implements Step {}

  public record Finished() implements Step {}

  /**
   * What one run has achieved.
   *
   * @param shared the rotation of the last {@link Share}
   * @param altered the rotation of the last {@link AlterRole}
   */
  public record Achieved(Optional<Rotation> shared, Optional<Rotation> altered) {
    public static final Achieved NOTHING = new Achieved(Optional.empty(), Optional.empty());

    public Achieved after(Step step, Optional<Rotation> stored) {
      return new Achieved(
          step instanceof Share ? stored : shared, step instanceof AlterRole ? stored : altered);
    }
  }

  private RotationSteps() {}

  /** The password of an interrupted rotation, which a repeated request completes. */
  public static Optional<String> unfinished(Optional<Rotation> stored, String inEffect) {
    return stored
        .filter(it -> it.replaces(inEffect) && it.phase() != Rotation.Phase.DONE)
        .map(Rotation::password);
  }

  public static Step next(
      Account account,
      long term,
      Optional<Rotation> stored,
      String inEffect,
      String wanted,
      Achieved achieved) {
    var begin = new Save(Rotation.after(stored, term, inEffect, wanted));
    if (stored.filter(it -> it.replaces(inEffect)).isEmpty()) {
      return begin;
    }
    if (!achieved.shared().equals(stored)) {
      return new Share();
    }
    var rotation = stored.orElseThrow();
    return switch (rotation.phase()) {
      case STAGED ->
          account == Account.PGBOUNCER && !achieved.altered().equals(stored)
              ? new AlterRole()
              : new Save(rotation.in(Rotation.Phase.ACTIVE));
      case ACTIVE ->
          account.isRole() && !achieved.altered().equals(stored)
              ? new AlterRole()
              : new Save(rotation.in(Rotation.Phase.DONE));
      case DONE -> rotation.password().equals(wanted) ? new Finished() : begin;
    };
  }
}
