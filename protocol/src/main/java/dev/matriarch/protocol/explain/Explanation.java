package dev.matriarch.protocol.explain;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.sync.SyncPolicy;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Why each member is, or is not, leader, candidate and synchronous, as one node sees it now.
 *
 * <p>It decides nothing: the election and the leader judge by what they know themselves, and by
 * newer facts.
 *
 * @param leader whom this node takes for the leader
 * @param term of the newest record stored here; 0: there is none
 * @param members all that are configured, heard, or have a vote, by name
 * @param sites by name; empty if no member has one
 */
public record Explanation(
    Optional<NodeId> leader, long term, List<Member> members, List<SiteReasons.Site> sites) {

  /**
   * One member.
   *
   * @param source whether it gets its WAL where its tags say; empty without such tags
   */
  public record Member(
      NodeId node,
      Verdict leader,
      Verdict candidate,
      Verdict synchronous,
      Optional<Verdict> source) {}

  /**
   * An answer.
   *
   * @param because one line with the facts
   */
  public record Verdict(boolean holds, String because) {
    static Verdict yes(String because) {
      return new Verdict(true, because);
    }

    static Verdict no(String because) {
      return new Verdict(false, because);
    }
  }

  /**
   * The configuration that counts.
   *
   * @param lagOnFailoverMaxBytes {@code maximum_lag_on_failover}; asynchronous mode
   */
  public record Limits(long lagOnFailoverMaxBytes, SyncPolicy synchronous) {}

  public Explanation {
    members = List.copyOf(members);
  }

  /**
   * The explanation of {@code view}.
   *
   * @param now on the host's clock since boot
   */
  public static Explanation of(NodeView view, Limits limits, Duration now) {
    var scene = ExplanationFacts.of(view, limits, now);
    return new Explanation(
        scene.leader(),
        view.record().map(ClusterRecord::term).orElse(0L),
        view.everybody().stream()
            .map(it ->
                new Member(
                    it,
                    LeaderReasons.of(scene, it),
                    CandidateReasons.of(scene, it),
                    SynchronousReasons.of(scene, it),
                    SourceReasons.of(scene, it)))
            .toList(),
        SiteReasons.of(scene));
  }
}
