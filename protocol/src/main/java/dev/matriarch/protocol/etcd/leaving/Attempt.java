package dev.matriarch.protocol.etcd.leaving;

import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.Version;

/**
 * One attempt to leave etcd, and the election that belongs to it.
 *
 * <p>An attempt can be canceled and a new one started while an agent is partitioned. When that
 * agent catches up, it replaces its voter state and forgets its promises. If its earlier votes had
 * counted in the new election, the majority could be lost permanently. Each voter ID therefore
 * starts with the number of its attempt, and every binding message carries a voter ID.
 *
 * @param number the etcd revision of the invitation
 */
public record Attempt(long number) {

  /** The prefix of this attempt's voter IDs. */
  public String prefix() {
    return number + ".";
  }

  /**
   * Whether {@code message} belongs to this attempt, or is part of a pre-vote, which binds no
   * voter.
   */
  public boolean accepts(ElectionMessage message) {
    return switch (message) {
      case ElectionMessage.Beat it -> has(it.version());
      case ElectionMessage.Granted it -> has(it.store()) && has(it.ballot());
      case ElectionMessage.PreVote _, ElectionMessage.Opinion _ -> true;
      case ElectionMessage.Prepare it -> has(it.ballot());
      case ElectionMessage.Promise it -> has(it.store()) && has(it.ballot());
      case ElectionMessage.Refused it -> has(it.refused());
      case ElectionMessage.Accept it -> has(it.value().version());
      case ElectionMessage.Inherit it -> has(it.value().version());
      case ElectionMessage.Accepted it -> has(it.store()) && has(it.version());
      case ElectionMessage.Release it -> has(it.ballot());
      case ElectionMessage.Yield it -> has(it.ballot());
    };
  }

  private boolean has(Version version) {
    return has(version.ballot());
  }

  private boolean has(Ballot ballot) {
    return has(ballot.store());
  }

  private boolean has(StoreId store) {
    return store.value().startsWith(prefix());
  }
}
