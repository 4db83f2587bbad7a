package dev.matriarch.protocol.etcd.state;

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
public record EtcdRequest(
    long id,
    RecordChange change,
    Duration at,
    long lease,
    boolean unsure,
    long done,
    boolean agentChecked) {
  public EtcdRequest(long id, RecordChange change, Duration at, long lease) {
    this(id, change, at, lease, false, 0, false);
  }

  public EtcdRequest withUnknownOutcome() {
    return new EtcdRequest(id, change, at, lease, true, done, agentChecked);
  }

  public EtcdRequest appliedAt(long revision) {
    return new EtcdRequest(id, change, at, lease, unsure, revision, agentChecked);
  }

  /** Restarts the timeout, which is for etcd and not for a slow agent. */
  public EtcdRequest checkedAt(Duration now) {
    return new EtcdRequest(id, change, now, lease, unsure, done, true);
  }
}
