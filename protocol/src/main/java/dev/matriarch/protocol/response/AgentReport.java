package dev.matriarch.protocol.response;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.status.MemberStatus;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * {@code GET /patroni}, and the body of all health checks.
 *
 * @param xlog has different keys on a primary and a standby
 * @param watchdogFailed makes Patroni ignore this member as a candidate
 * @param matriarch what other members check before they compete for the leader key in etcd
 */
public record AgentReport(
    String state,
    Optional<String> postmasterStartTime,
    Optional<String> role,
    Optional<Integer> serverVersion,
    @JsonInclude(NON_EMPTY) Map<String, Object> xlog,
    @JsonInclude(NON_DEFAULT) boolean syncStandby,
    @JsonInclude(NON_DEFAULT) boolean quorumStandby,
    Optional<Integer> timeline,
    Optional<String> replicationState,
    @JsonInclude(NON_EMPTY) List<Map<String, Object>> replication,
    @JsonInclude(NON_DEFAULT) boolean pause,
    @JsonInclude(NON_DEFAULT) boolean clusterUnlocked,
    Optional<Long> dcsLastSeen,
    Optional<String> site,
    @JsonInclude(NON_EMPTY) @JsonSetter(contentNulls = Nulls.SKIP) Map<String, Object> tags,
    Optional<String> databaseSystemIdentifier,
    @JsonInclude(NON_DEFAULT) boolean pendingRestart,
    @JsonInclude(NON_EMPTY) Map<String, ValueChange> pendingRestartReason,
    Optional<CloneProgress> progress,
    Optional<Integer> configVersion,
    Optional<String> trouble,
    Optional<String> procedure,
    @JsonInclude(NON_EMPTY) List<String> problems,
    Optional<BackupStatus> backup,
    Optional<String> rehearsalFailure,
    Optional<Map<String, Object>> scheduledRestart,
    Optional<String> agentStartTime,
    Optional<Program> patroni,
    @JsonInclude(NON_DEFAULT) boolean failsafeModeIsActive,
    @JsonInclude(NON_DEFAULT) boolean watchdogFailed,
    @JsonInclude(NON_EMPTY) Map<String, Object> matriarch) {
  public static final String UNKNOWN = "unknown";
  public static final String LOCATION = "location";
  public static final String REPLAYED_LOCATION = "replayed_location";

  public record Program(String version, String scope, String name) {}

  public String name() {
    return patroni.map(Program::name).orElse("");
  }

  public String version() {
    return patroni.map(Program::version).orElse(UNKNOWN);
  }

  public boolean hasRole(PgRole wanted) {
    return role.equals(Optional.of(wanted.text()));
  }

  public boolean replicates() {
    return MemberStatus.replicates(replicationState.orElse(""), new Tags(tags).noStream());
  }

  /** The WAL position under this key of {@link #xlog}, in bytes. */
  public Optional<Long> position(String key) {
    return xlog.get(key) instanceof Number bytes && bytes.longValue() > 0
        ? Optional.of(bytes.longValue())
        : Optional.empty();
  }
}
