package dev.matriarch.postgres;

import dev.matriarch.config.dynamic.EffectiveLogins;
import dev.matriarch.config.dynamic.EffectiveParameters;
import dev.matriarch.config.dynamic.RoleSettings;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.postgres.conf.AgentHbaLines;
import dev.matriarch.postgres.conf.ConfLocation;
import dev.matriarch.postgres.conf.HbaDefaults;
import dev.matriarch.postgres.conf.MemberAddresses;
import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.conf.PoolerAccess;
import dev.matriarch.postgres.conf.SettingLookup;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.process.PostgresInstallation.Tools;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.settings.ServerKeys;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/** The files that decide on logins, with the lines that the agents need for their own. */
record AccessRules(AgentSettings agent, PostgresSettings settings, MemberAddresses members) {

  /**
   * Writes each of the files, also after a failure.
   *
   * @param server checks a new {@code pg_hba.conf}; empty: it does not run
   */
  List<PgConf.Result> write(
      Tools tools, PgConf conf, RoleSettings own, Optional<PgConnection> server) {
    var keys = own.local().serverKeys();
    return List.of(
        conf.writeHba(own.hba(), needs(tools, conf, own), server),
        conf.writeIdent(keys.linesOf(ServerKeys.IDENT)),
        conf.writeHosts(keys.linesOf(ServerKeys.HOSTS)),
        conf.keepCopies());
  }

  List<String> firstHba() {
    if (!agent.bootstrap().pgHba().isEmpty()) {
      return agent.bootstrap().pgHba();
    }
    var hosts = new TreeSet<String>();
    agent.cluster().members().values().forEach(it -> hosts.add(it.host()));
    hosts.add(settings.connectAddress().host());
    return HbaDefaults.lines(settings, hosts);
  }

  /**
   * How these settings would lock agents out, a sentence each. The dynamic {@code pg_hba} is
   * checked also if this member's file overrides it, because another member's may not.
   */
  List<String> lockouts(Tools tools, DynamicSettings dynamic, RoleSettings own) {
    var conf = new PgConf(ConfLocation.of(settings), tools.binaries().version());
    var needs = needs(tools, conf, own);
    return Stream.of(dynamic.pgHba(), settings.pgHba())
        .filter(it -> !it.isEmpty())
        .flatMap(it -> AgentHbaLines.of(it, needs).problems().stream())
        .distinct()
        .map("postgresql.pg_hba: "::concat)
        .toList();
  }

  private AgentHbaLines.Needs needs(Tools tools, PgConf conf, RoleSettings own) {
    var dynamic = own.dynamic();
    var parameters = EffectiveParameters.of(dynamic, own.local(), agent.scope());
    var roles = EffectiveLogins.of(agent, dynamic);
    var logins = new ArrayList<>(List.of(AgentHbaLines.Login.replication(roles.replication())));
    var rewinds = settings.rewind().orElse(settings.superuser());
    if ((settings.rewinds(dynamic) || dynamic.slots().copying().byFile())
        && (rewinds.password().isPresent() || !rewinds.tls().isEmpty())) {
      logins.add(AgentHbaLines.Login.sql(roles.rewind()));
    }
    if (conf.version().traits().copiesSlots()
        && Quantity.truth(parameters.getOrDefault("sync_replication_slots", "")).orElse(false)) {
      logins.add(AgentHbaLines.Login.sql(roles.replication()));
    }
    if (settings.lookup().isPresent()) {
      logins.addAll(new PoolerAccess(String.join("\n", own.hba()), settings).reservedLogins());
    }
    var sockets =
        new SettingLookup(tools.binaries(), tools.user(), conf, "unix_socket_directories");
    var tls = new SettingLookup(tools.binaries(), tools.user(), conf, "ssl");
    return new AgentHbaLines.Needs(
        settings.superuser(),
        System.getProperty("user.name"),
        PgConnection.local(settings).clientAddresses(),
        logins,
        members.get(),
        // An abstract socket, whose name begins with @, is out of the agent's reach.
        once(() -> sockets.with(parameters).filter(it -> it.matches("\\s*(@.*)?")).isEmpty()),
        once(() -> tls.with(parameters).flatMap(Quantity::truth).orElse(false)));
  }

  private static BooleanSupplier once(BooleanSupplier slow) {
    var answer = new AtomicReference<Optional<Boolean>>(Optional.empty());
    return () ->
        answer.updateAndGet(it -> it.or(() -> Optional.of(slow.getAsBoolean()))).orElseThrow();
  }
}
