package dev.matriarch.app.agent;

import dev.matriarch.app.tls.AgentTls;
import dev.matriarch.app.tls.Expiry;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.condition.RepeatedCheck;
import dev.matriarch.postgres.file.AgentDirectory;
import dev.matriarch.postgres.guardian.LogRotation;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The repeated work that continues while the actor system restarts. */
final class ProcessUpkeep {
  private static final Duration EVERY = Duration.ofMillis(500);

  private final MemberFile file;
  private final Optional<AgentTls> tls;
  private final RestSecurity rest;
  private final Problems problems;
  private volatile Optional<Expiry> ofPostgres = Optional.empty();

  ProcessUpkeep(MemberFile file, Optional<AgentTls> tls, RestSecurity rest, Problems problems) {
    this.file = file;
    this.tls = tls;
    this.rest = rest;
    this.problems = problems;
  }

  void start() {
    var log = new LogRotation(AgentDirectory.control(file.get().cluster().dataDir()));
    var rotation = new RepeatedCheck("rotate PostgreSQL's log", Duration.ofSeconds(5), problems);
    var security = new RepeatedCheck("apply the REST API's TLS settings", EVERY, problems);
    var served =
        new RepeatedCheck("read PostgreSQL's certificate", Duration.ofSeconds(30), problems);
    var _ =
        RepeatedCheck.loop(
            "maintain certificates and logs",
            problems,
            () -> {
              while (true) {
                Thread.sleep(EVERY);
                var now = HostClock.now();
                rotation.run(now, log::rotate);
                security.run(now, rest::refresh);
                served.run(now, () -> ofPostgres = Expiry.served(file.get()));
                problems.report("certificates", certificateProblem(Instant.now()));
              }
            });
  }

  /** Of the certificates that are in use. Does not wait for PostgreSQL. */
  List<Expiry> expiries() {
    return Stream.of(
            tls.stream().flatMap(it -> it.credentials().expiries().stream()),
            rest.expiries().stream(),
            ofPostgres.stream())
        .flatMap(it -> it)
        .toList();
  }

  Optional<Condition> certificateProblem(Instant now) {
    return tls.flatMap(AgentTls::warning)
        .or(() -> expiries().stream().filter(it -> it.isDue(now)).findFirst().map(Expiry::warning))
        .map(it ->
            ConditionCode.CERTIFICATE_PROBLEM
                .of(it)
                .advise("For the remedy, run: matriarch doctor"));
  }
}
