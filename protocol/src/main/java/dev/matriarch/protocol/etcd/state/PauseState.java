package dev.matriarch.protocol.etcd.state;

/**
 * A leader's state for running without a lease during a pause.
 *
 * @param unboundPeriods how many such periods have begun
 * @param boundUnder the ID of the last lease under which it sent a status without {@code unbound},
 *     or 0
 */
public record PauseState(long unboundPeriods, long boundUnder) {
  public static final PauseState NONE = new PauseState(0, 0);
}
