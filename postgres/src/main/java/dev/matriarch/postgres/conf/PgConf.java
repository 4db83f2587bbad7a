package dev.matriarch.postgres.conf;

import static dev.matriarch.config.dynamic.ManagedParameters.RECOVERY_TARGETS;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.SessionSettings;
import dev.matriarch.postgres.file.OwnedFile;
import dev.matriarch.postgres.file.ParameterText;
import dev.matriarch.postgres.process.PgStart;
import dev.matriarch.postgres.process.PgVersion;
import dev.matriarch.protocol.postgres.LoadedFiles;
import dev.matriarch.protocol.timeline.RestoreLimit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the server's configuration files.
 *
 * <p>The operator's own {@code postgresql.conf} is renamed once to {@code postgresql.base.conf};
 * the generated one includes it and then has the managed settings. Files are replaced as a whole
 * and only when they change.
 */
public record PgConf(ConfLocation place, PgVersion version) {
  public static final String RESTORE_COMMAND = "restore_command";

  private static final Logger LOG = LoggerFactory.getLogger(PgConf.class);
  private static final String MAIN = ConfLocation.MAIN;
  private static final String BASE = ConfLocation.BASE;
  static final String AUTO = "postgresql.auto.conf";
  static final String HEADER =
      """
      # Do not edit: Matriarch writes this file.
      # Settings of your own belong into the cluster's configuration, or into postgresql.base.conf.
      """;
  // The first one is ours, the second what Patroni writes.
  private static final Pattern GENERATED =
      Pattern.compile("\\A# Do not edit(: Matriarch| this file manually!)");

  /** The former recovery.conf parameters. A restore tool writes them for a single recovery only. */
  private static final Pattern RECOVERY_IN_AUTO_CONF =
      Pattern.compile(
          "(?im)^(?=[ \\t]*(archive_cleanup_command|primary_conninfo|primary_slot_name"
              + "|promote_trigger_file|recovery_(end_command|min_apply_delay|target\\w*)"
              + "|restore_command)[ \\t=])");

  private static final Pattern SOURCE =
      Pattern.compile(
          "(?imd)^[ \\t]*(primary_conninfo|primary_slot_name|restore_command)[ \\t=].*(\\n|\\z)");

  private static final String CONNINFO = "primary_conninfo";

  /** Turned off while a standby creates the first WAL segment of a new timeline, to save time. */
  public static final String WAL_INIT_ZERO = "wal_init_zero";

  private static final List<String> ZERO_FILL = List.of(WAL_INIT_ZERO, LoadedFiles.SKIPS_ZERO_FILL);

  /**
   * These depend on the server's role and are written separately, so a settings change keeps them.
   */
  private static final Set<String> ROLE_PARAMETERS =
      Set.of(CONNINFO, "primary_slot_name", "synchronous_standby_names");

  /**
   * Serializes writers: a read-modify-write of the file would otherwise undo a concurrent change.
   */
  private static final ReentrantLock WRITING = new ReentrantLock();

  /** With all files in the data directory. */
  public PgConf(Path dataDir, PgVersion version) {
    this(new ConfLocation(dataDir, dataDir, Optional.empty()), version);
  }

  public Path dataDir() {
    return place.dataDir();
  }

  /** What the server is to be after its next start or reload. */
  public sealed interface ServerRole {
    record Primary() implements ServerRole {}

    /**
     * A standby.
     *
     * @param upstream the server to stream from; empty to use only the archive
     * @param slot its replication slot on the upstream
     * @param limit restricts what it restores from the archive; the caller applies it to the
     *     parameters
     */
    record StandbyOf(Optional<Conninfo> upstream, Optional<String> slot, RestoreLimit limit)
        implements ServerRole {}

    /** A standby that gets no WAL, neither by streaming nor from an archive. */
    record Fenced() implements ServerRole {}
  }

  /** The result of writing the files. */
  public sealed interface Result {
    /**
     * The files are up to date.
     *
     * @param changed whether any was modified, so that the server must reload or restart
     */
    record Written(boolean changed) implements Result {}

    record NotWritten(String reason) implements Result {}
  }

  /**
   * Writes {@code postgresql.conf} and the signal file, and takes recovery settings out of {@code
   * postgresql.auto.conf}, which would override them.
   *
   * @param parameters the managed settings; {@code role} overrides their recovery parameters
   */
  public Result write(SortedMap<String, String> parameters, ServerRole role) {
    WRITING.lock();
    try {
      var text = ConfText.of(place, settings(parameters, role));
      place.settle();
      keepBase();
      new AdoptedConf(place.dataDir()).retireStub(ConfLocation.DEBIAN);
      // standby.signal is created first and removed last, so that a crash in between cannot leave a
      // directory that wrongly starts as primary.
      var standby = !(role instanceof ServerRole.Primary);
      var changed = standby && OwnedFile.replace(standbySignal(), new byte[0], place.dataDir());
      changed |= save(text);
      changed |= cleanAutoConf(RECOVERY_IN_AUTO_CONF);
      Files.deleteIfExists(place.dataDir().resolve(PgStart.RECOVERY_SIGNAL));
      if (!standby) {
        changed |= Files.deleteIfExists(standbySignal());
        OwnedFile.syncDirectoryOf(standbySignal());
      }
      return new Result.Written(changed);
    } catch (IOException | IllegalArgumentException e) {
      return new Result.NotWritten("could not write the PostgreSQL configuration: " + e);
    } finally {
      WRITING.unlock();
    }
  }

  /**
   * Rewrites the settings of a running server, but keeps its upstream and its synchronous standbys.
   * A fenced standby stays fenced: it gets no {@code restore_command} either. The file of a server
   * that was adopted while running is left alone until its next start.
   */
  public Result configure(SortedMap<String, String> parameters) {
    WRITING.lock();
    try {
      var old = ConfText.parse(Files.readString(place.file(MAIN), ISO_8859_1));
      if (!old.isOurs()) {
        return new Result.Written(false);
      }
      var isFenced = isStandby() && old.has(CONNINFO, "") && old.has(RESTORE_COMMAND, "");
      var settings =
          settings(parameters, isFenced ? new ServerRole.Fenced() : new ServerRole.Primary());
      var text = ConfText.of(place, settings).keeping(ROLE_PARAMETERS, old);
      if (old.has(LoadedFiles.SKIPS_ZERO_FILL, "on") && !settings.containsKey(WAL_INIT_ZERO)) {
        text = text.keeping(ZERO_FILL, old);
      }
      if (isFenced) {
        text = text.keeping(List.of(LoadedFiles.REVISION), old); // no reason to disturb the fence
      }
      // The reload must not bring in a source that ALTER SYSTEM has set since the fence.
      var changed = isFenced && cleanAutoConf(RECOVERY_IN_AUTO_CONF);
      // Without the file that it includes the server rejects the whole reload.
      if (place.custom().isEmpty() && Files.notExists(place.file(BASE))) {
        LOG.warn("{} is missing; creating it again", place.file(BASE));
        place.settle();
        keepBase();
        changed = true;
      }
      changed |= saveIfChanged(old, text);
      return new Result.Written(changed);
    } catch (IOException | IllegalArgumentException e) {
      return new Result.NotWritten("could not write the PostgreSQL configuration: " + e);
    } finally {
      WRITING.unlock();
    }
  }

  public boolean isStandby() {
    return Files.exists(standbySignal());
  }

  /** The operator's own configuration, or what would become it. */
  public Path own() {
    var base = place.custom().orElse(place.file(BASE));
    return Files.exists(base) ? base : place.file(MAIN);
  }

  /**
   * Whether the operator's own configuration sets the parameter; true if that file is unreadable.
   */
  public boolean isOperators(String name) {
    return sets(own(), name);
  }

  /** Whether {@code ALTER SYSTEM} has set it, which overrides the managed value. */
  boolean isAltered(String name) {
    var file = place.dataDir().resolve(AUTO);
    return Files.exists(file) && sets(file, name);
  }

  static boolean sets(Path file, String name) {
    try {
      return Pattern.compile("(?im)^[ \\t]*" + name + "[ \\t=]")
          .matcher(Files.readString(file, ISO_8859_1))
          .find();
    } catch (IOException e) {
      return true;
    }
  }

  /**
   * Replaces one managed setting in {@code postgresql.conf}, and takes it out of {@code
   * postgresql.auto.conf}. A later write of the whole file must include the same value. A file that
   * the agent did not write, as on an adopted server, keeps its other settings.
   */
  public Result set(String name, String value) {
    WRITING.lock();
    try {
      var old = read();
      var text = (old.isOurs() ? old : takenOver()).with(Map.of(name, value));
      var changed = saveIfChanged(old, text);
      changed |= cleanAutoConf(Pattern.compile("(?im)^(?=[ \\t]*" + name + "[ \\t=])"));
      return new Result.Written(changed);
    } catch (IOException | IllegalArgumentException e) {
      return new Result.NotWritten("could not write %s: %s".formatted(name, e));
    } finally {
      WRITING.unlock();
    }
  }

  /** Gives these managed settings the values in {@code all}, and removes those that it lacks. */
  public Result update(Set<String> names, Map<String, String> all) {
    WRITING.lock();
    try {
      var old = read();
      var text = old.isOurs() ? old : takenOver();
      return new Result.Written(saveIfChanged(old, text.keeping(names, ConfText.of(place, all))));
    } catch (IOException | IllegalArgumentException e) {
      return new Result.NotWritten("could not write the PostgreSQL configuration: " + e);
    } finally {
      WRITING.unlock();
    }
  }

  /** Replaces {@code primary_conninfo} only if it still is {@code expected}. */
  public Result replaceUpstream(String expected, Conninfo upstream) {
    return replaceUpstream(expected, format(upstream));
  }

  /** The same with the whole text. */
  public Result replaceUpstream(String expected, String next) {
    return edit(CONNINFO, it -> it.has(CONNINFO, expected) ? it.with(Map.of(CONNINFO, next)) : it);
  }

  /**
   * Moves the application name out of the generated {@code primary_conninfo} or into it, if it is
   * one of {@code names}. A value of {@code ALTER SYSTEM} stays in effect.
   */
  public Result moveName(List<String> names, boolean byService) {
    return edit(
        CONNINFO,
        text -> {
          var moved = text.quoted(CONNINFO);
          for (var name : names) {
            moved = moved.replace(inFile(name, !byService), inFile(name, byService));
          }
          return moved.isEmpty() ? text : text.withQuoted(Map.of(CONNINFO, moved));
        });
  }

  /** Whether the generated {@code primary_conninfo} spells out one of these application names. */
  public boolean hasNameInline(List<String> names) throws IOException {
    var text = read();
    return text.isOurs()
        && names.stream().anyMatch(it -> text.quoted(CONNINFO).contains(inFile(it, false)));
  }

  private static String inFile(String name, boolean byService) {
    var quoted = ParameterText.quote(" " + Conninfo.namePair(name, byService) + " ");
    return ConfText.bytewise(quoted.substring(1, quoted.length() - 1));
  }

  /** Takes {@code wal_init_zero} out of the file, unless it is configured. */
  public Result resetZeroFill() {
    return edit(
        WAL_INIT_ZERO,
        it -> it.has(LoadedFiles.SKIPS_ZERO_FILL, "on") ? it.without(ZERO_FILL) : it);
  }

  /** Takes one managed setting out of the generated {@code postgresql.conf}. */
  public Result unset(String name) {
    return edit(name, it -> it.without(List.of(name)));
  }

  /**
   * Removes the empty recovery targets that the generated file normally has. PostgreSQL would
   * reject them together with a target on the command line.
   */
  public Result unsetTargets() {
    return edit("the recovery targets", it -> it.without(RECOVERY_TARGETS));
  }

  /** A file that the agent did not write is left alone. */
  private Result edit(String subject, UnaryOperator<ConfText> change) {
    WRITING.lock();
    try {
      var old = read();
      return new Result.Written(old.isOurs() && saveIfChanged(old, change.apply(old)));
    } catch (IOException | IllegalArgumentException e) {
      return new Result.NotWritten("could not write %s: %s".formatted(subject, e));
    } finally {
      WRITING.unlock();
    }
  }

  private ConfText read() throws IOException {
    return ConfText.parse(mainText());
  }

  private String mainText() throws IOException {
    var main = place.file(MAIN);
    return Files.exists(main) ? Files.readString(main, ISO_8859_1) : "";
  }

  /**
   * Ignores the order of lines, which a fence changes: it treats a rewritten file as a sign that it
   * may have been lifted.
   */
  @GuardedBy("WRITING")
  private boolean saveIfChanged(ConfText old, ConfText text) throws IOException {
    return !text.equals(old) && !ConfText.parse(text.render()).equals(old) && save(text);
  }

  @GuardedBy("WRITING")
  private boolean save(ConfText text) throws IOException {
    return OwnedFile.replace(place.file(MAIN), text.render().getBytes(ISO_8859_1), place.dataDir());
  }

  /** Converts a file that the agent did not write. Patroni's differs only in its header. */
  @GuardedBy("WRITING")
  private ConfText takenOver() throws IOException {
    var text = mainText();
    keepBase();
    return isGenerated(text)
        ? ConfText.parse(HEADER + text.replaceFirst("\\A(#.*\\n)+", ""))
        : ConfText.of(place, Map.of());
  }

  /**
   * A file that mentions the base file also counts as generated: as the base, it would include
   * itself.
   */
  private static boolean isGenerated(String text) {
    return GENERATED.matcher(text).find() || text.contains(BASE);
  }

  /**
   * Makes the server a standby, and changes only its WAL sources: it sets the upstream and disables
   * the archive.
   *
   * @param conninfo the upstream's libpq connection string; an empty string fences the standby
   */
  public Result redirect(String conninfo) {
    WRITING.lock();
    try {
      var changed = OwnedFile.replace(standbySignal(), new byte[0], place.dataDir());
      // This comes first, so that an interruption leaves at worst the old source in
      // postgresql.conf.
      changed |= cleanAutoConf(RECOVERY_IN_AUTO_CONF);
      var main = place.file(MAIN);
      keepBase();
      var sources = new TreeMap<>(source(conninfo, ""));
      sources.put(RESTORE_COMMAND, "");
      // Byte by byte, as it may be in any encoding.
      var others =
          SOURCE
              .matcher(Files.exists(main) ? Files.readString(main, ISO_8859_1) : fencedText())
              .replaceAll("");
      var end = others.isEmpty() || others.endsWith("\n") ? "" : "\n";
      var text = concat((others + end).getBytes(ISO_8859_1), utf8(ParameterText.of(sources)));
      changed |= OwnedFile.replace(main, text, place.dataDir());
      changed |= Files.deleteIfExists(place.dataDir().resolve(PgStart.RECOVERY_SIGNAL));
      return new Result.Written(changed);
    } catch (IOException | IllegalArgumentException e) {
      return new Result.NotWritten("could not write the PostgreSQL configuration: " + e);
    } finally {
      WRITING.unlock();
    }
  }

  /** Only what the role needs; the managed settings come with the next start or change. */
  private String fencedText() {
    return ConfText.of(place, settings(new TreeMap<>(), new ServerRole.Fenced())).render();
  }

  private static byte[] concat(byte[] first, byte[] second) {
    var all = Arrays.copyOf(first, first.length + second.length);
    System.arraycopy(second, 0, all, first.length, second.length);
    return all;
  }

  /**
   * Writes {@code pg_hba.conf}, with the lines that the agents need at its top.
   *
   * @param lines the whole file; none: the file is the operator's, and only the agents' lines
   *     change
   * @param server checks the new file; empty: it does not run
   */
  public Result writeHba(
      List<String> lines, AgentHbaLines.Needs needs, Optional<PgConnection> server) {
    return new HbaFile(place, HEADER, server).write(lines, needs);
  }

  /** Adds {@code lines} to the {@code pg_hba.conf} that a new cluster came with. */
  public Result extendHba(List<String> lines) {
    var file = place.file(ConfLocation.HBA);
    try {
      var written = Files.exists(file) ? Files.readString(file) : HbaDefaults.FROM_THIS_HOST;
      var text = HbaDefaults.extend(written, lines);
      return new Result.Written(OwnedFile.replace(file, utf8(text), place.dataDir()));
    } catch (IOException e) {
      return new Result.NotWritten("could not append to %s: %s".formatted(file, e));
    }
  }

  /** Writes {@code pg_ident.conf}; no lines: the file is the operator's and left alone. */
  public Result writeIdent(List<String> lines) {
    return writeLines(ConfLocation.IDENT, lines);
  }

  /** As {@link #writeIdent}, for {@code pg_hosts.conf} if this version has it. */
  public Result writeHosts(List<String> lines) {
    return writeLines(ConfLocation.HOSTS, version.traits().hasHostsFile() ? lines : List.of());
  }

  /** The parameter that the server needs to find the file of {@link #writeHosts}, if any. */
  public Map<String, String> hostsFile(List<String> lines) {
    return version.traits().hasHostsFile() && place.isOutside() && !lines.isEmpty()
        ? Map.of("hosts_file", place.file(ConfLocation.HOSTS).toString())
        : Map.of();
  }

  /** See {@link ConfLocation#keepCopies}. */
  public Result keepCopies() {
    try {
      place.keepCopies();
      return new Result.Written(false);
    } catch (IOException e) {
      return new Result.NotWritten("could not copy the PostgreSQL configuration: " + e);
    }
  }

  private SortedMap<String, String> settings(
      SortedMap<String, String> parameters, ServerRole role) {
    var settings = new TreeMap<String, String>();
    parameters.forEach((name, value) -> settings.put(name.toLowerCase(Locale.ROOT), value));
    RECOVERY_TARGETS.forEach(name -> settings.put(name, ""));
    settings.put("recovery_target_timeline", "latest");
    if (version.traits().hasTriggerFile()) {
      settings.put("promote_trigger_file", "");
    }
    settings.putAll(place.settings());
    settings.putAll(
        switch (role) {
          case ServerRole.Primary _ -> source("", "");
          case ServerRole.StandbyOf(var upstream, var slot, _) ->
              source(upstream.map(this::format).orElse(""), slot.orElse(""));
          case ServerRole.Fenced _ -> {
            var nowhere = new TreeMap<>(source("", ""));
            nowhere.put(RESTORE_COMMAND, "");
            yield nowhere;
          }
        });
    return settings;
  }

  private String format(Conninfo upstream) {
    var conninfo = upstream.with(SessionSettings.withoutTimeouts(version.traits()));
    return version.traits().copiesSlots()
        ? conninfo.format(PgConnection.MAINTENANCE_DATABASE)
        : conninfo.format();
  }

  private static Map<String, String> source(String conninfo, String slot) {
    return Map.of("primary_conninfo", conninfo, "primary_slot_name", slot);
  }

  /** Makes the operator's file the base. An older base is put aside: it was not in force. */
  @GuardedBy("WRITING")
  private void keepBase() throws IOException {
    var base = place.file(BASE);
    var main = place.file(MAIN);
    var text = Files.exists(main) ? Files.readString(main, ISO_8859_1) : HEADER;
    if (!isGenerated(text)) {
      if (Files.exists(base)) {
        Files.move(base, place.file(BASE + ".replaced"), StandardCopyOption.REPLACE_EXISTING);
      }
      Files.move(main, base, StandardCopyOption.ATOMIC_MOVE);
      OwnedFile.syncDirectoryOf(base);
    } else if (!Files.exists(base)) {
      OwnedFile.replace(base, utf8("# Add your own settings here.\n"), place.dataDir());
    }
  }

  @GuardedBy("WRITING")
  private boolean cleanAutoConf(Pattern settings) throws IOException {
    var file = place.dataDir().resolve(AUTO);
    if (!Files.exists(file)) {
      return false;
    }
    // Read byte by byte: a value may be in any encoding.
    var text = Files.readString(file, ISO_8859_1);
    var cleaned = settings.matcher(text).replaceAll("# ");
    return OwnedFile.replace(file, cleaned.getBytes(ISO_8859_1), place.dataDir());
  }

  private Result writeLines(String name, List<String> lines) {
    if (lines.isEmpty()) {
      return new Result.Written(false);
    }
    try {
      var text = HEADER + String.join("\n", lines) + "\n";
      return new Result.Written(OwnedFile.replace(place.file(name), utf8(text), place.dataDir()));
    } catch (IOException e) {
      return new Result.NotWritten("could not write %s: %s".formatted(name, e));
    }
  }

  private Path standbySignal() {
    return place.dataDir().resolve(PgStart.STANDBY_SIGNAL);
  }

  private static byte[] utf8(String text) {
    return text.getBytes(UTF_8);
  }
}
