package dev.matriarch.backup.replay;

import dev.matriarch.config.dynamic.EffectiveParameters;
import dev.matriarch.config.dynamic.ServerTraits;
import dev.matriarch.config.dynamic.Spool;
import dev.matriarch.postgres.conf.ConfLocation;
import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.conf.SettingLookup;
import dev.matriarch.postgres.os.HostMemory;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.replacement.DiskReserve;
import dev.matriarch.replacement.StepFailure;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The configuration of a {@link CopyServer}: no network, no background workers and no archiver. It
 * follows the member's configuration files, and blocks while it reads them.
 */
public record CopySettings(CopyServer server, DynamicSettings dynamic) {
  public static final int PORT = 5432;

  /** What a recovery keeps in {@code pg_wal} with the default {@code max_wal_size}. */
  public static final long WAL_BYTES = 1L << 30;

  private static final long DEFAULT_BUFFER_BYTES = 128 << 20;
  private static final long FREE_MEMORY_MIN_MB = 128;
  private static final long DISPOSABLE_BUFFERS_MAX_MB = 512;

  /** The member's settings that its WAL, its tables or its control file can depend on. */
  private static final List<String> INHERITED =
      List.of(
          "dynamic_library_path",
          "max_active_replication_origins",
          "max_connections",
          "max_locks_per_transaction",
          "max_prepared_transactions",
          "max_replication_slots",
          "max_wal_senders",
          "shared_preload_libraries",
          "track_commit_timestamp",
          "wal_level",
          "wal_log_hints");

  /** For a server that is queried. */
  public SortedMap<String, String> plain() {
    var host = server.host();
    var managed = EffectiveParameters.of(dynamic, host.settings(), host.agent().scope());
    var settings = new TreeMap<>(server.control().walSizes());
    for (var name : INHERITED) {
      lookup(name)
          .with(managed)
          .filter(it -> !it.isEmpty())
          .ifPresent(it -> settings.put(name, it));
    }
    // Without a command, the WAL waits for the first primary that runs on this data.
    settings.put("archive_mode", server.isDisposable() ? "off" : "on");
    settings.put("cluster_name", "restore");
    if (new ServerTraits(server.major()).hasLoginTriggers()) {
      settings.put("event_triggers", "off");
    }
    settings.put("hba_file", server.directory().resolve(CopyServer.HBA).toString());
    settings.put("huge_pages", "off");
    settings.put("ident_file", "/dev/null");
    settings.put("listen_addresses", "");
    settings.put("max_logical_replication_workers", "0");
    // An extension's scheduler would run its jobs here, or connect to the member's own server.
    settings.put("max_worker_processes", "0");
    settings.put("port", Integer.toString(PORT));
    settings.put("unix_socket_directories", ".");
    settings.put("unix_socket_permissions", "0700");

    if (server.isDisposable()) {
      settings.put("autovacuum", "off");
      settings.put("fsync", "off");
      settings.put("restart_after_crash", "off");
    }
    return settings;
  }

  /**
   * For a {@link Replay}, without its target. With {@code hot_standby} off, it also works if the
   * WAL was written with higher limits.
   */
  public SortedMap<String, String> recovery(String stanza) {
    var settings = plain();
    settings.put("hot_standby", "off");
    settings.put("recovery_target_action", "promote");
    settings.put(PgConf.RESTORE_COMMAND, restoreCommand(stanza));
    // The member's own server must keep its memory and its disk space.
    settings.put(
        "shared_buffers",
        server.isDisposable()
            ? disposableBuffers(HostMemory.OWN)
            : (Math.max(DEFAULT_BUFFER_BYTES, number("shared_buffers") * 8192 / 4) >> 20) + "MB");
    var room = server.directory().resolve("pg_wal").toFile().getUsableSpace() / 4;
    var wal = Math.max(WAL_BYTES, Math.min(number("max_wal_size") << 20, room));
    settings.putAll(server.control().walSizes(wal));
    return settings;
  }

  /**
   * The shared buffers of a disposable copy.
   *
   * @throws StepFailure if this host has too little free memory
   */
  public static String disposableBuffers(HostMemory memory) {
    var free = memory.available() >> 20;
    if (free < FREE_MEMORY_MIN_MB) {
      throw new StepFailure(
          "the copy needs %d MB of free memory, and this member has %d MB. Use --on with another member."
              .formatted(FREE_MEMORY_MIN_MB, free));
    }
    return Math.min(DISPOSABLE_BUFFERS_MAX_MB, free / 8) + "MB";
  }

  private static String restoreCommand(String stanza) {
    // The replay continues while no agent watches the disks.
    var guard =
        DiskReserve.SHELL_TEST.replace("%", "%%")
            + " || %s; ".formatted(ReplayLog.stopWith("the disk is almost full"));
    // A function, because PostgreSQL limits the length of the command.
    var get =
        "get() { pgbackrest --stanza=%s --pg1-path=\"$PWD\" --log-level-console=warn archive-get %%f \"%%p\" \"$@\"; }; "
            .formatted(stanza);
    // The running server's archive-push must keep the configured spool and lock to itself.
    var prefetching =
        "get --archive-async --spool-path=\"$PWD/%1$s\" --lock-path=\"$PWD/%1$s\" %2$s"
            .formatted(CopyServer.SPOOL, Spool.GET_TIMEOUT);
    // Only status 1 of a direct read means that the file is missing, and may end the recovery.
    return "echo %s %%f >&2; %scase %%f in *.history) false ;; *) %s ;; esac || get --no-archive-async || exit $(($? == 1 ? 1 : 126))"
        .formatted(ReplayLog.REQUEST, guard + get, prefetching);
  }

  private long number(String name) {
    var value = lookup(name).inForce();
    return value.matches("\\d+") ? Long.parseLong(value) : 0;
  }

  private SettingLookup lookup(String name) {
    var tools = server.tools();
    var conf = new PgConf(ConfLocation.of(server.host().settings()), tools.binaries().version());
    return new SettingLookup(tools.binaries(), tools.user(), conf, name);
  }
}
