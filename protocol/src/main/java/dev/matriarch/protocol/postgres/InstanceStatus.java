package dev.matriarch.protocol.postgres;

import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A snapshot of the status of a PostgreSQL server that accepts connections.
 *
 * @param systemIdentifier the same on all copies of the database cluster
 * @param serverVersion {@code server_version_num}, 150018 for 15.18
 * @param pendingRestart changed parameters that need a restart
 * @param walSenders the replication connections from other servers
 * @param loaded empty if this version of the agent has not written the loaded files
 */
@RecordBuilder
public record InstanceStatus(
    String systemIdentifier,
    int serverVersion,
    Instant startedAt,
    Role role,
    List<PendingParameter> pendingRestart,
    List<WalSender> walSenders,
    List<ReplicationSlot> slots,
    Optional<LoadedFiles> loaded)
    implements InstanceStatusBuilder.With {

  /** Of a server whose loaded files are unknown. */
  public InstanceStatus(
      String systemIdentifier,
      int serverVersion,
      Instant startedAt,
      Role role,
      List<PendingParameter> pendingRestart,
      List<WalSender> walSenders,
      List<ReplicationSlot> slots) {
    this(
        systemIdentifier,
        serverVersion,
        startedAt,
        role,
        pendingRestart,
        walSenders,
        slots,
        Optional.empty());
  }

  public InstanceStatus as(Role other) {
    return withRole(other);
  }

  /** A copy with the logical slots of a later listing. */
  public InstanceStatus withLogicalSlotsOf(List<ReplicationSlot> later) {
    var all =
        Stream.concat(
            slots.stream().filter(ReplicationSlot::isPhysical),
            later.stream().filter(it -> !it.isPhysical()));
    return withSlots(all.toList());
  }

  /** A copy in which the standby has received WAL up to {@code end}. */
  public InstanceStatus received(Lsn end) {
    return role instanceof Standby standby ? as(standby.having(end)) : this;
  }

  public sealed interface Role {}

  /**
   * Running as primary.
   *
   * @param timeline the current timeline
   * @param flushed the end of the WAL on disk
   */
  public record Primary(int timeline, Lsn written, Lsn flushed) implements Role {}

  /**
   * In recovery.
   *
   * @param timeline that of the last replayed record, never one that was only requested. It may be
   *     outdated; only {@code IDENTIFY_SYSTEM} is exact
   * @param received the end of the WAL that was streamed and flushed since the start, if any
   * @param replayed the end of the replayed WAL, if any
   * @param replayedAt commit time of the last replayed transaction
   * @param replayDelayed replay is waiting for {@code recovery_min_apply_delay}
   */
  @RecordBuilder
  public record Standby(
      int timeline,
      Optional<Lsn> received,
      Optional<Lsn> replayed,
      Optional<Instant> replayedAt,
      boolean replayPaused,
      UpstreamSetting upstream,
      Optional<WalReceiver> walReceiver,
      boolean replayDelayed)
      implements Role, InstanceStatusStandbyBuilder.With {
    /** A standby without a replay delay. */
    public Standby(
        int timeline,
        Optional<Lsn> received,
        Optional<Lsn> replayed,
        Optional<Instant> replayedAt,
        boolean replayPaused,
        UpstreamSetting upstream,
        Optional<WalReceiver> walReceiver) {
      this(timeline, received, replayed, replayedAt, replayPaused, upstream, walReceiver, false);
    }

    /** A copy with a newer timeline. */
    public Standby on(int newer) {
      return withTimeline(newer);
    }

    private Standby having(Lsn end) {
      return withReceived(Optional.of(end));
    }

    public boolean isStreaming() {
      return walReceiver.filter(it -> it.status().equals("streaming")).isPresent();
    }

    /** Bytes of WAL that it has received and not replayed. */
    public long toReplay() {
      return replayed.map(it -> it.bytesBehind(position().lsn())).orElse(0L);
    }

    /** The end of the WAL that it has, as far as is known. */
    public Position position() {
      var end = received.orElse(Lsn.ZERO);
      var replayedTo = replayed.orElse(Lsn.ZERO);
      return new Position(timeline, end.compareTo(replayedTo) > 0 ? end : replayedTo);
    }
  }

  /**
   * The setting {@code primary_conninfo}. It may hold a password and is not printed.
   *
   * @param applicationName the name by which the standby is known to its upstream
   * @param endpoint of the upstream; empty: none, or more than one
   */
  public record UpstreamSetting(
      String conninfo, Optional<String> applicationName, Optional<Endpoint> endpoint) {
    public static UpstreamSetting of(String conninfo) {
      return new UpstreamSetting(
          conninfo,
          UpstreamSettingText.applicationName(conninfo),
          UpstreamSettingText.endpoint(conninfo));
    }

    /** All servers that it names. */
    public List<Endpoint> servers() {
      return endpoint.map(List::of).orElseGet(() -> UpstreamSettingText.endpoints(conninfo));
    }

    public boolean isEmpty() {
      return conninfo.isBlank();
    }

    /** Whether the application name comes from the agent's service file. */
    public boolean usesService() {
      return UpstreamSettingText.nameOfService(conninfo).isPresent();
    }

    @Override
    public String toString() {
      return isEmpty() ? "UpstreamSetting[empty]" : "UpstreamSetting[set]";
    }
  }

  /**
   * The row of {@code pg_stat_wal_receiver}. A receiver that is just starting has no row, so a
   * missing row does not prove that there is no receiver.
   *
   * @param status normally {@code streaming}
   * @param timeline the timeline of the flushed WAL
   * @param latestEnd the end of the upstream's WAL, as it last reported it
   * @param sender the address in the {@code primary_conninfo} with which it has connected
   * @param applicationName the name under which it has connected
   * @param silence the time since the upstream's last message of any kind; empty before the first
   */
  public record WalReceiver(
      int pid,
      String status,
      int timeline,
      Optional<Lsn> flushed,
      Optional<Lsn> latestEnd,
      Optional<Endpoint> sender,
      Optional<String> applicationName,
      Optional<String> slot,
      Optional<Duration> silence) {}

  /**
   * A row of {@code pg_stat_replication}.
   *
   * @param clientAddress empty for a Unix socket
   */
  public record WalSender(
      String user,
      String applicationName,
      Optional<String> clientAddress,
      String state,
      String syncState,
      int syncPriority,
      Optional<Lsn> sent,
      Optional<Lsn> written,
      Optional<Lsn> flushed,
      Optional<Lsn> replayed) {}
}
