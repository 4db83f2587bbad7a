package dev.matriarch.protocol.explain;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.sync.SyncPolicy;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Why each member is or is not the leader, a failover candidate and a synchronous standby, as one
 * node sees it.
 *
 * <p>This is for display only. The election and the leader decide on their own, newer information.
 *
 * @param leader the leader known to this node
 * @param term the term of the newest local cluster record; 0 without one
 * @param members all configured, reachable or voting members, ordered by name
 * @param sites ordered by name; empty if no member has a site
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
   * A yes or no, with its reason.
   *
   * @param because one line of text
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
   * The settings that the explanation depends on.
   *
   * @param lagOnFailoverMaxBytes {@code maximum_lag_on_failover}, which applies in asynchronous
   *     mode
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
    var cluster = ExplanationFacts.of(view, limits, now);
    return new Explanation(
        cluster.leader(),
        view.record().map(ClusterRecord::term).orElse(0L),
        view.allMembers().stream()
            .map(it ->
                new Member(
                    it,
                    LeaderReasons.of(cluster, it),
                    CandidateReasons.of(cluster, it),
                    SynchronousReasons.of(cluster, it),
                    SourceReasons.of(cluster, it)))
            .toList(),
        SiteReasons.of(cluster));
  }
}
