package dev.matriarch.testkit;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.Optional;
import java.util.stream.StreamSupport;

/** What one node says of all: {@code GET /cluster}. */
public record ClusterView(List<Member> members) {
  /**
   * One member.
   *
   * @param timeline 0: not known
   * @param lsn up to where it has WAL; of a leader or one that is not known it is no number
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
   * One leader, and all others that are heard and have PostgreSQL stream from it on its timeline.
   *
   * @param size so many are heard
   * @param witnesses so many of the members have none
   */
  public boolean isWhole(int size, int witnesses) {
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
