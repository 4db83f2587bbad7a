package dev.matriarch.protocol.store.state;

import dev.matriarch.protocol.record.RecordChange;
import java.time.Duration;

/**
 * A pending proposal.
 *
 * @param at when its timeout began
 * @param lease the ID of this member's leader lease when it was proposed, or 0
 * @param unsure whether a write of it had an unknown outcome, and may still be applied
 * @param done the revision that contains it, or 0. It is answered once that revision has been read
 * @param agentChecked whether the agent that a resume depends on has responded
 */
public record StoreRequest(
    long id,
    RecordChange change,
    Duration at,
    long lease,
    boolean unsure,
    long done,
    boolean agentChecked) {
  public StoreRequest(long id, RecordChange change, Duration at, long lease) {
    this(id, change, at, lease, false, 0, false);
  }

  public StoreRequest withUnknownOutcome() {
    return new StoreRequest(id, change, at, lease, true, done, agentChecked);
  }

  public StoreRequest appliedAt(long revision) {
    return new StoreRequest(id, change, at, lease, unsure, revision, agentChecked);
  }

  /** Restarts the timeout, which is for etcd and not for a slow agent. */
  public StoreRequest checkedAt(Duration now) {
    return new StoreRequest(id, change, now, lease, unsure, done, true);
  }
}
