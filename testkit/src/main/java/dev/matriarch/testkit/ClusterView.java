package dev.matriarch.testkit;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.Optional;
import java.util.stream.StreamSupport;

/** One node's response to {@code GET /cluster}. */
public record ClusterView(List<Member> members) {
  /**
   * One member.
   *
   * @param timeline 0 if unknown
   * @param lsn its WAL position; not a valid LSN for the leader, or if unknown
   */
  public record Member(String name, String role, String state, int timeline, String lsn) {
    public boolean leads() {
      return role.equals("leader") && state.equals("running");
    }

    public boolean streams() {
      return !role.equals("leader") && state.equals("streaming");
    }

    public boolean isSynchronous() {
      return role.equals("quorum_standby") || role.equals("sync_standby");
    }
  }

  public static ClusterView of(JsonNode cluster) {
    return new ClusterView(
        StreamSupport.stream(cluster.path("members").spliterator(), false)
            .map(it ->
                new Member(
                    it.path("name").asText(),
                    it.path("role").asText(),
                    it.path("state").asText(),
                    it.path("timeline").asInt(),
                    it.path("lsn").asText()))
            .toList());
  }

  /**
   * Whether there is one leader, and all other reachable members except witnesses stream on its
   * timeline.
   *
   * @param size the expected number of reachable members
   * @param witnesses how many of those are witnesses
   */
  public boolean isHealthy(int size, int witnesses) {
    return members.stream().filter(it -> !it.state().equals("not heard")).count() == size
        && members.stream().filter(Member::leads).count() == 1
        && members.stream().filter(Member::streams).count() == size - witnesses - 1
        && members.stream()
                .filter(it -> it.leads() || it.streams())
                .map(Member::timeline)
                .distinct()
                .count()
            == 1;
  }

  public Optional<Member> leader() {
    return members.stream().filter(Member::leads).findFirst();
  }

  public Optional<Member> member(String name) {
    return members.stream().filter(it -> it.name().equals(name)).findFirst();
  }
}
