package dev.matriarch.postgres.conf;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.postgres.conf.AgentHbaLines.Login;
import dev.matriarch.postgres.conf.AgentHbaLines.Needs;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The lines that the agent adds to {@code pg_hba.conf}. {@code AccessTest} tries some on a real
 * server.
 */
class AgentHbaLinesTest {
  private static final String PEER = "local all all peer";
  private static final String REPLICATION = "host replication \"repl\" 10.0.0.2/32 scram-sha-256";
  private static final String SOCKET = "local postgres \"postgres\" scram-sha-256";

  private Credentials superuser = new Credentials("postgres", Optional.of("secret"));
  private Credentials replication = new Credentials("repl", Optional.of("secret"));
  private String osUser = "postgres";
  private String member = "10.0.0.2";
  private boolean hasSocket = true;
  private boolean hasTls;

  private Needs needs() {
    return new Needs(
        superuser,
        osUser,
        List.of(InetAddress.ofLiteral("127.0.0.1")),
        List.of(Login.replication(replication)),
        List.of(InetAddress.ofLiteral(member)),
        () -> hasSocket,
        () -> hasTls);
  }

  private List<String> added(String... lines) {
    var access = AgentHbaLines.of(List.of(lines), needs());
    assertThat(access.problems()).isEmpty();
    return access.lines();
  }

  private String problem(String... lines) {
    var problems = AgentHbaLines.of(List.of(lines), needs()).problems();
    assertThat(problems).hasSize(1);
    return problems.getFirst();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "host replication repl 10.0.0.0/24 scram-sha-256",
        "host all,replication all all md5 # everything",
        "host app, replication \"repl\",app 10.0.0.0 255.255.255.0 trust",
        "host replication \\\n repl 0.0.0.0/0 ldap ldapserver=directory ldapprefix=\"cn= #\"",
        "hostnossl replication +repl 10.0.0.2/32 gss",
        "host replication repl db2.example.com trust",
        "include_dir conf.d",
      })
  void aLoginThatTheOperatorAdmitsGetsNoLine(String line) {
    assertThat(added(PEER, line)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "host all all 10.0.0.0/24 trust",
        "host \"replication\" repl all trust",
        "host replication \"all\" all trust",
        "host replication repl 10.0.1.0/24 trust",
        "host replication repl ::/0 trust",
        "host replication repl ::ffff:10.0.1.0/120 trust",
        "host replication repl samehost trust",
        "hostgssenc replication repl all gss",
        "# host replication repl all trust",
        "host replication all all reject\nhost replication repl all trust",
        "host replication +standbys samenet scram-sha-256",
      })
  void anyOtherGetsOneForItsAddressAndWithAPassword(String line) {
    assertThat(added(PEER, line)).containsExactly(REPLICATION);
  }

  @Test
  void anIpv6MemberIsMatchedAndAdded() {
    member = "fd00::2";
    assertThat(added(PEER, "host replication all fd00::/64 md5")).isEmpty();
    assertThat(added(PEER, "host replication all 0.0.0.0/0 md5"))
        .containsExactly("host replication \"repl\" fd00:0:0:0:0:0:0:2/128 md5");
  }

  @Test
  void theAgentPrefersTheSocketUnlessThatWouldHideALineOfTheOperator() {
    var loopback = "host postgres \"postgres\" 127.0.0.1/32 scram-sha-256";
    assertThat(added("local all all reject", "host all all all reject"))
        .containsExactly(SOCKET, REPLICATION);
    osUser = "root";
    assertThat(added(PEER, "host all all 127.0.0.1/32 ident"))
        .containsExactly(loopback, REPLICATION);
    hasSocket = false;
    assertThat(added("local all all trust")).containsExactly(loopback, REPLICATION);
  }

  @Test
  void aSuperuserWithoutAPasswordIsAdmittedAsTheOperatingSystemUserOnly() {
    superuser = new Credentials("postgres", Optional.empty());
    assertThat(added("local all all scram-sha-256"))
        .containsExactly("local postgres \"postgres\" peer", REPLICATION);
    osUser = "root";
    assertThat(problem("local all all scram-sha-256")).contains("its own server as \"postgres\"");
  }

  @Test
  void aReplicationRoleWithoutAPasswordIsNeverTrusted() {
    replication = new Credentials("repl", Optional.empty());
    assertThat(added(PEER, "host replication repl 10.0.0.0/24 trust")).isEmpty();
    assertThat(problem(PEER, "host all all all trust")).contains("it has no password");
  }

  @Test
  void tlsIsRequiredWhereTheOperatorRequiresIt() {
    var onlyTls = new String[] {"hostssl app app all scram-sha-256"};
    var rejectsPlain = new String[] {"hostnossl all all all reject", "host app app all trust"};
    for (var lines : List.of(onlyTls, rejectsPlain)) {
      hasTls = true;
      assertThat(added(lines)).containsExactly(SOCKET, REPLICATION.replace("host", "hostssl"));
      hasTls = false;
      assertThat(problem(lines)).contains("set the parameter ssl to on");
    }
  }

  @Test
  void soAreCertificates() {
    hasTls = true;
    var apps = "hostssl all all all scram-sha-256 clientcert=verify-full";
    assertThat(problem(apps)).contains("set sslcert and sslkey");
    assertThat(problem(PEER, "hostssl replication all all cert", "host app app all md5"))
        .contains("no credentials for \"cert\"");
    replication =
        new Credentials(
            "repl", Optional.of("secret"), new TreeMap<>(Map.of("sslcert", "/etc/repl.crt")));
    assertThat(added(apps))
        .containsExactly(
            SOCKET,
            "hostssl replication \"repl\" 10.0.0.2/32 scram-sha-256 clientcert=verify-full");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "hots all all all md5",
        "host all all md5",
        "host all all 10.0.0.1 md5",
        "host all all 10.0.0.0/33 md5",
        "host all all all scram",
        "local all all",
      })
  void aLineThatPostgresWouldRefuseIsNamed(String line) {
    assertThat(problem(PEER, line)).contains(line, "not a valid line");
  }

  @Test
  void theAddedLinesAreReplacedAndRemovedAndTheRestIsKept() {
    var operators = "# caf\u00e9\r\n" + PEER + "\n";
    var amended = new AgentHbaLines(operators, needs()).text();
    assertThat(amended).contains(REPLICATION).endsWith(operators);
    assertThat(new AgentHbaLines(amended, needs()).text()).isEqualTo(amended);
    var complete = "host replication all all md5\n";
    assertThat(new AgentHbaLines(amended + complete, needs()).text())
        .isEqualTo(operators + complete);
  }
}
