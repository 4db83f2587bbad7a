package dev.matriarch.protocol.response;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.condition.SwitchoverNote;
import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.status.MemberStatus;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * {@code GET /cluster}.
 *
 * @param ifLeaderLost empty without a leader
 * @param sslmode present if {@code security.verify_servers} is on
 * @param conditions causes first; empty from Patroni
 */
@RecordBuilder
public record ClusterReport(
    List<Member> members,
    @JsonInclude(NON_DEFAULT) boolean pause,
    Optional<PlannedSwitchover> scheduledSwitchover,
    Optional<Forecast> ifLeaderLost,
    Optional<ExplainReport.Verdict> crossSite,
    Optional<String> sslmode,
    Optional<List<ConditionReport>> conditions,
    Optional<String> systemIdentifier,
    String scope)
    implements ClusterReportBuilder.With {

  public record PlannedSwitchover(String at, Optional<String> from, Optional<String> to) {}

  public record Prewarm(
      int percent, long hotBytes, long cachedBytes, long pendingBytes, boolean inProgress) {}

  /**
   * One PgBouncer process.
   *
   * @param preparedStatements whether named prepared statements work
   * @param clients only in maintenance mode
   */
  public record PgBouncer(String version, boolean preparedStatements, Optional<Integer> clients) {}

  public record Forecast(Optional<String> successor, Optional<Long> atRiskBytes, String text) {}

  /**
   * One member. Of an unreachable one only the last known addresses and tags are reported.
   *
   * @param since when it became unreachable
   * @param voting present only if false
   * @param pgbouncerProcesses empty unless all have answered
   * @param lag like the other lags, a number of bytes or {@code unknown}; empty on the leader
   */
  public record Member(
      String name,
      String role,
      String state,
      Optional<String> since,
      Optional<String> apiUrl,
      Optional<String> host,
      Optional<Integer> port,
      Optional<Integer> timeline,
      @JsonInclude(NON_DEFAULT) boolean pendingRestart,
      @JsonInclude(NON_EMPTY) Map<String, ValueChange> pendingRestartReason,
      Optional<Map<String, Object>> scheduledRestart,
      Optional<String> site,
      @JsonInclude(NON_EMPTY) @JsonSetter(contentNulls = Nulls.SKIP) Map<String, Object> tags,
      Optional<CloneProgress> progress,
      Optional<Integer> configVersion,
      Optional<String> trouble,
      Optional<String> procedure,
      @JsonInclude(NON_EMPTY) List<String> problems,
      Optional<BackupStatus> backup,
      Optional<String> rehearsalFailure,
      Optional<Boolean> voting,
      Optional<List<String>> pgbouncer,
      @JsonInclude(NON_EMPTY) List<PgBouncer> pgbouncerProcesses,
      Optional<String> upstream,
      Optional<String> rehearsal,
      Optional<Prewarm> prewarm,
      Optional<String> receiveLsn,
      Optional<Object> receiveLag,
      Optional<String> replayLsn,
      Optional<Object> replayLag,
      Optional<String> lsn,
      Optional<Object> lag) {
    public static final String UNREACHABLE = "not heard";

    public boolean leads() {
      return isPrimary() || isStandbyLeader();
    }

    /** Whether it leads a cluster that is not a standby cluster. */
    public boolean isPrimary() {
      return role.equals("leader");
    }

    public boolean isStandbyLeader() {
      return role.equals("standby_leader");
    }

    public boolean isSynchronous() {
      return role.equals("sync_standby") || role.equals("quorum_standby");
    }

    public boolean isRunning() {
      return state.equals("running");
    }

    public boolean isUnreachable() {
      return state.equals(UNREACHABLE);
    }

    /** Whether the member votes but has no PostgreSQL. */
    public boolean isWitness() {
      return !isUnreachable() && host.isEmpty();
    }

    public boolean mayBePromoted() {
      return !leads() && !isWitness() && new Tags(tags).mayLead();
    }

    public Optional<Endpoint> postgres() {
      return host.flatMap(name -> port.map(it -> new Endpoint(name, it)));
    }

    /** As {@link #apiUrl}, which is an empty text for a member key in etcd that has none. */
    public Optional<String> knownApiUrl() {
      return apiUrl.filter(it -> !it.isEmpty());
    }

    /** The member that it streams from or, if that is not known, the one that its tags name. */
    public Optional<String> source() {
      return upstream.or(() -> new Tags(tags).replicateFrom().map(NodeId::value));
    }

    /** Whether it is a delayed replica, or replays only the WAL archive. */
    public boolean lagsOnPurpose() {
      return new Tags(tags).isDelayed() || new Tags(tags).noStream();
    }

    public boolean replicates() {
      return MemberStatus.replicates(state, leads() || new Tags(tags).noStream());
    }
  }

  public Optional<Member> leader() {
    return members.stream().filter(Member::leads).findFirst();
  }

  public Optional<Member> member(String name) {
    return members.stream().filter(it -> it.name().equals(name)).findFirst();
  }

  /** The report does not tell a hand-back from a stop. */
  public Mode mode() {
    return stoppedLeader().isPresent() ? Mode.STOPPED : Mode.RUNNING.orPaused(pause);
  }

  /** The name of the last leader, if the cluster is stopped. */
  public Optional<String> stoppedLeader() {
    return conditions.orElse(List.of()).stream()
        .filter(it -> it.code().equals(ConditionCode.CLUSTER_STOPPED.text()))
        .findFirst()
        .flatMap(ConditionReport::member);
  }

  /** What a switchover or failover that takes long is doing. */
  public Optional<String> switchoverInProgress() {
    return conditions.orElse(List.of()).stream()
        .filter(it -> SwitchoverNote.matches(it.code(), it.subject().orElse("")))
        .map(ConditionReport::text)
        .findFirst();
  }

  public boolean verifiesServers() {
    return sslmode.isPresent();
  }

  public ClusterReport only(Predicate<Member> wanted) {
    return withMembers(members.stream().filter(wanted).toList());
  }
}
