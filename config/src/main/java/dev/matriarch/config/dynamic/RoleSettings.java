package dev.matriarch.config.dynamic;

import static dev.matriarch.protocol.settings.ServerKeys.HBA;
import static dev.matriarch.protocol.settings.ServerKeys.HOSTS;
import static dev.matriarch.protocol.settings.ServerKeys.IDENT;
import static dev.matriarch.protocol.settings.ServerKeys.PARAMETERS;

import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.settings.ServerKeys;
import dev.matriarch.protocol.settings.SettingsRole;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The settings of a member in one role, as if they had been written without keys by role. A role's
 * parameters override the general ones of both sources, and its lines replace theirs.
 */
public record RoleSettings(DynamicSettings dynamic, PostgresSettings local) {
  private static final String ARCHIVE_MODE = "archive_mode";
  private static final String ALWAYS = "always";

  /** A standby has the primary's values of these, unless it archives WAL itself. */
  private static final List<String> ARCHIVING =
      List.of(ARCHIVE_MODE, "archive_command", "archive_library");

  public static RoleSettings of(
      SettingsRole role, DynamicSettings dynamic, PostgresSettings local) {
    var own = asWritten(role, dynamic, local);
    var mode =
        own.local
            .parameters()
            .getOrDefault(ARCHIVE_MODE, own.dynamic.parameters().getOrDefault(ARCHIVE_MODE, ""));
    if (role == SettingsRole.PRIMARY || mode.equalsIgnoreCase(ALWAYS)) {
      return own;
    }
    // A promotion cannot turn archive_mode on, and the agent of a former primary archives its last
    // WAL with the command in the files. PostgreSQL does not run that command on a standby.
    var primary = asWritten(SettingsRole.PRIMARY, dynamic, local);
    return new RoleSettings(
        own.dynamic.withParameters(
            archivingAs(primary.dynamic.parameters(), own.dynamic.parameters())),
        own.local.withParameters(archivingAs(primary.local.parameters(), own.local.parameters())));
  }

  /** Whether a change of the role can change any setting. */
  public static boolean vary(DynamicSettings dynamic, PostgresSettings local) {
    return !local.serverKeys().over(dynamic.serverKeys()).roleKeys().isEmpty();
  }

  /** The lines of {@code pg_hba.conf}; none if the file is the operator's. */
  public List<String> hba() {
    return local.pgHba().isEmpty() ? dynamic.pgHba() : local.pgHba();
  }

  /** Each value stays with its source, because a bad dynamic one is refused or falls back. */
  private static RoleSettings asWritten(
      SettingsRole role, DynamicSettings dynamic, PostgresSettings local) {
    var keys = local.serverKeys().over(dynamic.serverKeys());
    var shared = new TreeMap<>(dynamic.parameters());
    var own = new TreeMap<>(local.parameters());
    var overrides = keys.parameters().getOrDefault(role.key(PARAMETERS), Map.of());
    own.keySet().removeAll(overrides.keySet());
    (local.serverKeys().parameters().containsKey(role.key(PARAMETERS)) ? own : shared)
        .putAll(overrides);

    var sharedHba = dynamic.pgHba();
    var ownHba = local.pgHba();
    if (keys.lines().containsKey(role.key(HBA))) {
      var isOwn = local.serverKeys().lines().containsKey(role.key(HBA));
      sharedHba = isOwn ? List.of() : keys.linesOf(role.key(HBA));
      ownHba = isOwn ? keys.linesOf(role.key(HBA)) : List.of();
    }
    var files = new TreeMap<String, List<String>>();
    for (var file : List.of(IDENT, HOSTS)) {
      files.put(file, keys.lines().getOrDefault(role.key(file), keys.linesOf(file)));
    }
    return new RoleSettings(
        dynamic.with().parameters(shared).pgHba(sharedHba).serverKeys(ServerKeys.NONE).build(),
        local
            .with()
            .parameters(own)
            .pgHba(ownHba)
            .serverKeys(new ServerKeys(Map.of(), files))
            .build());
  }

  private static SortedMap<String, String> archivingAs(
      Map<String, String> primary, Map<String, String> standby) {
    var all = new TreeMap<>(standby);
    ARCHIVING.forEach(name -> all.compute(name, (_, _) -> primary.get(name)));
    all.computeIfPresent(ARCHIVE_MODE, (_, it) -> it.equalsIgnoreCase(ALWAYS) ? "on" : it);
    return all;
  }
}
