package dev.matriarch.protocol.etcd.state;

import dev.matriarch.protocol.record.RecordChange;
import io.soabase.recordbuilder.core.RecordBuilder;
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
@RecordBuilder
public record EtcdRequest(
    long id,
    RecordChange change,
    Duration at,
    long lease,
    boolean unsure,
    long done,
    boolean agentChecked)
    implements EtcdRequestBuilder.With {
  public EtcdRequest(long id, RecordChange change, Duration at, long lease) {
    this(id, change, at, lease, false, 0, false);
  }

  public EtcdRequest withUnknownOutcome() {
    return withUnsure(true);
  }

  public EtcdRequest appliedAt(long revision) {
    return withDone(revision);
  }

  /** Restarts the timeout, which is for etcd and not for a slow agent. */
  public EtcdRequest checkedAt(Duration now) {
    return with().at(now).agentChecked(true).build();
  }
}
