package dev.matriarch.app.setup.init;

import dev.matriarch.app.setup.cluster.DataOrigin;
import dev.matriarch.app.setup.cluster.NewCluster;
import dev.matriarch.app.setup.cluster.NewPgBouncer;
import dev.matriarch.app.setup.folder.Member;
import dev.matriarch.config.dynamic.MergePatch;
import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.StandbyCluster;
import dev.matriarch.protocol.password.Account;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The first leader copies another cluster, and follows it.
 *
 * @param roles those of the source, which are replicated with its data
 */
record StandbyOrigin(List<Endpoint> servers, Map<Account, Credentials> roles, List<Member> members)
    implements DataOrigin {
  private static final Empty SIZED = new Empty(1);

  @Override
  public Map<String, ?> dynamic(List<String> hba) {
    var own = NewCluster.withRoles(hba, hbaName(Account.REPLICATION), hbaName(Account.REWIND));
    // The source follows this cluster after a swap.
    var ofSource =
        hbaLines(hba, servers.stream().map(it -> new Member("source", it.host(), false)));
    return MergePatch.apply(
        SIZED.dynamic(hba),
        Map.of(
            StandbyCluster.KEY,
            new TreeMap<>(Map.of("host", list(Endpoint::host), "port", list(it -> "" + it.port()))),
            "postgresql",
            Map.of("pg_hba", Stream.concat(own.stream(), ofSource).distinct().toList())));
  }

  private String list(Function<Endpoint, String> part) {
    return servers.stream().map(part).collect(Collectors.joining(","));
  }

  /** Admits these hosts, and requires TLS if one of the {@code others} does. */
  private Stream<String> hbaLines(List<String> others, Stream<Member> hosts) {
    var form = (NewPgBouncer.requiresTls(others) ? "hostssl" : "host") + " %s %s %s scram-sha-256";
    return hosts
        .map(NewCluster::hbaAddress)
        .distinct()
        .flatMap(it ->
            Stream.of(
                form.formatted("replication,postgres", hbaName(Account.REPLICATION), it),
                form.formatted("postgres", hbaName(Account.REWIND), it)));
  }

  private String hbaName(Account account) {
    var name = role(account).username();
    return name.matches("(?!all$)\\w+") ? name : '"' + name.replace("\"", "\"\"") + '"';
  }

  /** The superuser stands in for a missing rewind role. */
  private Credentials role(Account account) {
    return roles.getOrDefault(account, Objects.requireNonNull(roles.get(Account.SUPERUSER)));
  }

  @Override
  public Map<String, ?> local(Member member) {
    var logins = new HashMap<String, @Nullable Object>();
    logins.put(Account.REWIND.text(), null);
    roles.forEach((account, role) -> {
      var login = new HashMap<String, @Nullable String>();
      login.put("username", role.username());
      login.put("password", role.password().orElse(null));
      logins.put(account.text(), login);
    });
    var section = new TreeMap<String, Object>(Map.of("authentication", logins));
    if (role(Account.SUPERUSER).password().isEmpty()) {
      section.put("use_unix_socket", true);
    }
    return member.isWitness() ? Map.of() : Map.of("postgresql", section);
  }

  @Override
  public boolean keepsSuperuserPassword() {
    return true;
  }

  @Override
  public boolean acceptsWrites() {
    return false;
  }

  @Override
  public String summary() {
    return """
    The cluster will replicate %s, with the roles and passwords of that source.
    Until "matriarch promote-cluster" it accepts no writes, takes no backups, and serves neither
    PgBouncer nor a virtual IP.

    First add these lines to the source's pg_hba, as hostssl if it has TLS:
    %s
    The source's dynamic configuration, pg_hba and the TLS options of its roles are not copied.
    Settings in its data directory are: before a promotion, check archive_command.
    %s%s\
    """
        .formatted(
            list(Endpoint::format),
            hbaLines(List.of(), members.stream().filter(it -> !it.isWitness()))
                .map("  - %s\n"::formatted)
                .collect(Collectors.joining()),
            role(Account.REWIND).password().isPresent()
                ? ""
                : "The role %s has no password, so pg_rewind cannot log in, and a diverged member is cloned.\n"
                    .formatted(role(Account.REWIND).username()),
            SIZED.summary());
  }
}
