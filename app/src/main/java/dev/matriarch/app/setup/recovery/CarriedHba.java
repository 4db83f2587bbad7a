package dev.matriarch.app.setup.recovery;

import dev.matriarch.app.setup.cluster.NewCluster;
import dev.matriarch.backup.repository.StoredConfiguration;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.postgres.conf.MemberHba;
import dev.matriarch.postgres.conf.PlainHbaLines;
import dev.matriarch.postgres.conf.RestoredFiles;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The {@code pg_hba} of a recovered cluster: the clients' rules in their order, with the new
 * members in place of the old.
 *
 * @param clients further networks to admit
 * @param addsTls {@code --tls} was given
 */
record CarriedHba(StoredConfiguration stored, List<String> clients, boolean addsTls) {
  private static final Pattern INCLUDE = Pattern.compile("include.*|.*[\\s,]@.*");

  String replicationRole() {
    return ownRole(stored.replication(), "replicator");
  }

  String rewindRole() {
    return ownRole(stored.rewind(), "rewinder");
  }

  /** Each role gets another password, so they must differ. */
  private String ownRole(String name, String otherwise) {
    var isShared = name.equals(stored.superuser()) || stored.replication().equals(stored.rewind());
    return name.matches("\\w+") && !isShared ? name : otherwise;
  }

  boolean requiresTls() {
    return old().stream().anyMatch(it -> it.startsWith("hostssl"));
  }

  /** PostgreSQL does not start without the files that these lines name. */
  List<String> includes() {
    return old().stream().filter(INCLUDE.asMatchPredicate()).toList();
  }

  /** Merges them with the lines that an empty cluster would get. */
  List<String> lines(List<String> defaults) {
    var fresh = NewCluster.withRoles(defaults, replicationRole(), rewindRole());
    if (old().isEmpty()) {
      return fresh;
    }

    var lines = new LinkedHashSet<String>();
    var ofAgents = fresh.stream().filter(this::isOfAgent).toList();
    var members =
        ofAgents.stream()
            .map(it -> field(it, 3))
            .filter(it -> !isLoopback(it))
            .map(it -> it.equals("all") ? "samenet" : it)
            .toList();
    lines.addAll(ofAgents);

    var oldMembers = oldMembers();
    var kept =
        old().stream()
            .filter(INCLUDE.asMatchPredicate().negate())
            .filter(it -> !isOfAgent(it) || !oldMembers.contains(field(it, 3)))
            .toList();
    lines.addAll(
        MemberHba.follow(addsTls ? PlainHbaLines.requiringTls(kept) : kept, oldMembers, members));

    // PgBouncer connects from the members' hosts.
    var hadPgBouncer = stored.config().containsKey("pgbouncer");
    fresh.stream()
        .filter(it ->
            clients.contains(field(it, 3))
                || (!hadPgBouncer && field(it, 3).contains("/") && members.contains(field(it, 3))))
        .forEach(lines::add);
    return List.copyOf(lines);
  }

  private List<String> old() {
    var lines =
        stored.hba().isEmpty()
            ? DynamicSettingsReader.read(stored.config()).settings().pgHba()
            : stored.hba();
    return RestoredFiles.hbaRules(String.join("\n", lines));
  }

  private boolean isOfAgent(String line) {
    return List.of(replicationRole(), rewindRole()).contains(field(line, 2));
  }

  /** The rewind role logs in only from members, which reveals them if no list was stored. */
  private List<String> oldMembers() {
    return old().stream()
        .filter(it ->
            field(it, 2).equals(rewindRole())
                || stored.hosts().contains(field(it, 3).replaceFirst("/.*", "")))
        .map(it -> field(it, 3))
        .filter(it -> it.matches("[\\d.]+/32|.*/128") && !isLoopback(it))
        .toList();
  }

  private static boolean isLoopback(String address) {
    return address.matches("(127\\.0\\.0\\.1|::1|localhost)(/\\d+)?");
  }

  private static String field(String line, int index) {
    return Stream.of(line.split("\\s+", -1)).skip(index).findFirst().orElse("");
  }
}
