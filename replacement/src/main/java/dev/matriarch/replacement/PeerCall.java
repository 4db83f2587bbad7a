package dev.matriarch.replacement;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.PreparedUpgrade;
import dev.matriarch.protocol.upgrade.UpgradePlan;
import java.util.List;
import java.util.Optional;

/** What the leader asks of a member during an upgrade. A field is only ever added. */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "t")
@JsonSubTypes({
  @JsonSubTypes.Type(value = PeerCall.Status.class, name = "status"),
  @JsonSubTypes.Type(value = PeerCall.Check.class, name = "check"),
  @JsonSubTypes.Type(value = PeerCall.Prepare.class, name = "prepare"),
  @JsonSubTypes.Type(value = PeerCall.Replay.class, name = "replay"),
  @JsonSubTypes.Type(value = PeerCall.Receive.class, name = "receive"),
  @JsonSubTypes.Type(value = PeerCall.Link.class, name = "link"),
  @JsonSubTypes.Type(value = PeerCall.CleanUp.class, name = "clean-up")
})
public sealed interface PeerCall {
  /**
   * Answered with the name of the member's step, or with no text.
   *
   * @param wantsFacts answered with {@link MemberFacts} instead
   * @param readsTables the call fails unless the member can read its tables
   */
  record Status(Optional<Boolean> wantsFacts, Optional<Boolean> readsTables) implements PeerCall {
    public Status() {
      this(Optional.empty(), Optional.empty());
    }
  }

  /**
   * Fails with one line for each problem.
   *
   * @param plugins of the leader's logical slots
   */
  record Check(UpgradePlan plan, Optional<List<String>> plugins) implements PeerCall {}

  /** All that can be done before the outage. */
  record Prepare(UpgradePlan plan) implements PeerCall {}

  /** Answered once the standby has written all pages up to the leader's shutdown checkpoint. */
  record Replay(Position checkpoint) implements PeerCall {}

  /** The next part of the {@code Parcel}, in Base64. */
  record Receive(String suffix, long offset, String content) implements PeerCall {}

  /**
   * Build the new data from the parcel.
   *
   * @param notes for the operator, should this member have to finish the upgrade
   */
  record Link(UpgradePlan plan, PreparedUpgrade upgrade, List<String> notes) implements PeerCall {}

  /** Delete what is not prepared. */
  record CleanUp() implements PeerCall {}
}
