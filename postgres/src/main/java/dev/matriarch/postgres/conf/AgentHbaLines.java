package dev.matriarch.postgres.conf;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.postgres.conf.HbaRule.Attempt;
import dev.matriarch.postgres.conf.HbaRule.Match;
import dev.matriarch.postgres.connection.PgConnection;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * The lines that the agents need at the top of an operator's {@code pg_hba.conf}.
 *
 * <p>A login that the operator's lines admit gets none. An added line names one role, one database
 * and one address, never uses {@code trust}, and requires TLS and client certificates if the
 * operator's lines for other hosts do.
 */
public final class AgentHbaLines {
  private static final String BEGIN =
      "# BEGIN Matriarch: logins that the agents need and the lines below do not admit\n";
  private static final String END = "# END Matriarch\n";
  private static final Pattern BLOCK =
      Pattern.compile("(?ms)^# BEGIN Matriarch:.*?^# END Matriarch\\r?$\\n?");
  private static final Optional<String> MAINTENANCE =
      Optional.of(PgConnection.MAINTENANCE_DATABASE);

  /** The methods that send the role's password to another service. */
  private static final Set<String> DELEGATED = Set.of("ldap", "radius", "pam", "bsd");

  /**
   * A login from other members.
   *
   * @param database empty for physical replication
   */
  public record Login(Optional<String> database, Credentials role) {
    public static Login replication(Credentials role) {
      return new Login(Optional.empty(), role);
    }

    public static Login sql(Credentials role) {
      return new Login(MAINTENANCE, role);
    }
  }

  /**
   * The logins that must work. The suppliers may be slow, and are asked only if the answer matters.
   *
   * @param osUser as whom the agent runs
   * @param own the addresses from which the agent reaches its own server
   * @param members the addresses of the other members
   */
  public record Needs(
      Credentials superuser,
      String osUser,
      List<InetAddress> own,
      List<Login> ofMembers,
      List<InetAddress> members,
      BooleanSupplier hasSocket,
      BooleanSupplier hasTls) {}

  private final Needs needs;
  private final String operators;
  private final List<HbaRule> rules = new ArrayList<>();
  private final Set<String> lines = new LinkedHashSet<>();
  private final Set<String> problems = new LinkedHashSet<>();

  /**
   * @param text of the file, one character for each byte; lines that were added earlier are ignored
   */
  AgentHbaLines(String text, Needs needs) {
    this.needs = needs;
    operators = BLOCK.matcher(text).replaceAll("");
    for (var record : HbaRule.records(new String(operators.getBytes(ISO_8859_1), UTF_8))) {
      HbaRule.parse(record)
          .ifPresentOrElse(
              rules::add,
              () ->
                  problems.add(
                      "\"%s\" is not a valid line; PostgreSQL would not start with it"
                          .formatted(record.strip())));
    }
    admitAgent();
    needs.ofMembers().forEach(login -> needs.members().forEach(it -> admitMember(login, it)));
  }

  /** For the configured lines of a whole file. */
  public static AgentHbaLines of(List<String> configured, Needs needs) {
    return new AgentHbaLines(bytes(String.join("\n", configured) + "\n"), needs);
  }

  /** The added lines. */
  public List<String> lines() {
    return List.copyOf(lines);
  }

  /** What no added line can repair, a sentence each. */
  public List<String> problems() {
    return List.copyOf(problems);
  }

  /** The whole file, one character for each byte. */
  String text() {
    return lines.isEmpty()
        ? operators
        : BEGIN + bytes(String.join("\n", lines)) + "\n" + END + operators;
  }

  private static String bytes(String text) {
    return new String(text.getBytes(UTF_8), ISO_8859_1);
  }

  /** The socket is preferred: it opens nothing to the network, and does not depend on TLS. */
  private void admitAgent() {
    var role = needs.superuser();
    var socket = new Attempt(MAINTENANCE, role.username(), Optional.empty(), true, false);
    var plain = ownAttempts(false);
    var encrypted = ownAttempts(true);
    if (plain.stream().anyMatch(it -> always(it, this::admitsAgent))
        || (always(socket, this::admitsAgent) && needs.hasSocket().getAsBoolean())
        || (encrypted.stream().anyMatch(it -> always(it, this::admitsAgent))
            && needs.hasTls().getAsBoolean())) {
      return;
    }
    var login = Login.sql(role);
    var bySocket =
        passwordMethod(role)
            .or(() -> Optional.of("peer").filter(_ -> role.username().equals(needs.osUser())))
            .filter(_ -> needs.hasSocket().getAsBoolean())
            .map(method -> "local %s %s".formatted(subject(login), method));
    if (bySocket.isPresent() && grants(socket).isEmpty()) {
      lines.add(bySocket.get());
      return;
    }
    var overTcp = new ArrayList<HbaRule>();
    plain.forEach(it -> overTcp.addAll(grants(it)));
    if (needs.hasTls().getAsBoolean()) {
      encrypted.forEach(it -> overTcp.addAll(grants(it)));
    }
    if (overTcp.stream().anyMatch(this::mayAdmitAgent)
        || (grants(socket).stream().anyMatch(this::mayAdmitAgent)
            && needs.hasSocket().getAsBoolean())) {
      return;
    }
    needs.own().stream()
        .findFirst()
        .filter(_ -> overTcp.stream().noneMatch(HbaRule::asksForCertificate))
        .filter(_ -> obstacle(role).isEmpty())
        .map(it -> line(login, it))
        .or(() -> bySocket)
        .ifPresentOrElse(
            lines::add,
            () ->
                problems.add(
                    ("the agent could not log in to its own server as \"%1$s\"; add a line that"
                            + " admits \"%1$s\" to the database postgres from this host")
                        .formatted(role.username())));
  }

  private List<Attempt> ownAttempts(boolean isEncrypted) {
    var user = needs.superuser().username();
    return needs.own().stream()
        .map(it -> new Attempt(MAINTENANCE, user, Optional.of(it), true, isEncrypted))
        .toList();
  }

  private boolean admitsAgent(HbaRule rule) {
    var role = needs.superuser();
    if (isPeer(rule)) {
      return !rule.hasOption("map=.*") && role.username().equals(needs.osUser());
    }
    return !rule.asksForCertificate()
        && (rule.method().equals("trust")
            || (rule.asksForPassword() && role.password().isPresent()));
  }

  /** The operator has chosen a method that may well work, and a password would bypass it. */
  private boolean mayAdmitAgent(HbaRule rule) {
    var role = needs.superuser();
    if (isPeer(rule)) {
      return rule.hasOption("map=.*");
    }
    if (rule.asksForCertificate()) {
      return hasCertificate(role);
    }
    return rule.isInclude() || (DELEGATED.contains(rule.method()) && role.password().isPresent());
  }

  private static boolean isPeer(HbaRule rule) {
    return rule.type().equals("local") && Set.of("peer", "ident").contains(rule.method());
  }

  private void admitMember(Login login, InetAddress from) {
    var role = login.role();
    var mode = role.tls().getOrDefault("sslmode", "prefer");
    var plain = new Attempt(login.database(), role.username(), Optional.of(from), false, false);
    var encrypted = new Attempt(login.database(), role.username(), Optional.of(from), false, true);
    var attempts = new ArrayList<Attempt>();
    if (Set.of("disable", "allow", "prefer").contains(mode)) {
      attempts.add(plain);
    }
    if (attempts.stream().anyMatch(it -> always(it, rule -> suits(rule, role)))) {
      return;
    }
    if (!mode.equals("disable") && needs.hasTls().getAsBoolean()) {
      attempts.add(encrypted);
    }
    if (attempts.stream().anyMatch(it -> always(it, rule -> suits(rule, role)))) {
      return;
    }
    // An added line must not replace a method other than its own.
    var others =
        attempts.stream()
            .flatMap(it -> grants(it).stream())
            .filter(
                it -> !it.asksForPassword() || it.asksForCertificate() || role.password().isEmpty())
            .toList();
    if (others.stream().anyMatch(it -> suits(it, role))) {
      return;
    }
    others.stream()
        .findFirst()
        .map(it ->
            "the role has no credentials for \"%s\"; set them in postgresql.authentication"
                .formatted(String.join(" ", it.authentication())))
        .or(() -> obstacle(role))
        .ifPresentOrElse(
            why ->
                problems.add(
                    "other members could not log in as \"%s\" for %s: %s"
                        .formatted(
                            role.username(),
                            login.database().map("the database "::concat).orElse("replication"),
                            why)),
            () -> lines.add(line(login, from)));
  }

  /** Whether the role has what the rule asks for, as far as the agent can tell. */
  private static boolean suits(HbaRule rule, Credentials role) {
    return !rule.isReject()
        && (!rule.asksForCertificate() || hasCertificate(role))
        && (!rule.asksForPassword() || role.password().isPresent());
  }

  /** Why no TCP line can be added for the role without weakening the operator's lines. */
  private Optional<String> obstacle(Credentials role) {
    if (requiresTls() && !canUseTls(role)) {
      return Optional.of(
          "the pg_hba lines require TLS; set the parameter ssl to on first, and do not use sslmode"
              + " disable");
    }
    var certificates = certificateRule();
    if (certificates.isPresent()) {
      return suits(certificates.get(), role)
          ? Optional.empty()
          : Optional.of(
              "the pg_hba lines require client certificates; set sslcert and sslkey in"
                  + " postgresql.authentication, or add a line for the role");
    }
    return role.password().isPresent()
        ? Optional.empty()
        : Optional.of("no line admits the role, and it has no password; add a line for it");
  }

  private String line(Login login, InetAddress from) {
    var usesTls = rules.stream().anyMatch(it -> it.type().equals("hostssl"));
    return "%s %s %s/%d %s"
        .formatted(
            requiresTls() || (usesTls && canUseTls(login.role())) ? "hostssl" : "host",
            subject(login),
            from.getHostAddress().replaceFirst("%.*", ""),
            from.getAddress().length * Byte.SIZE,
            certificateRule()
                .map(it -> String.join(" ", it.authentication()))
                .or(() -> passwordMethod(login.role()))
                .orElseThrow());
  }

  private static String subject(Login login) {
    return login.database().orElse("replication") + " " + HbaDefaults.name(login.role());
  }

  /** Where {@code md5} is in use a password may be stored as MD5; others are checked by SCRAM. */
  private Optional<String> passwordMethod(Credentials role) {
    var md5 = rules.stream().anyMatch(it -> it.method().equals("md5"));
    return role.password().map(_ -> md5 ? "md5" : "scram-sha-256");
  }

  private boolean requiresTls() {
    var remote = remoteGrants();
    return (!remote.isEmpty() && remote.stream().allMatch(it -> it.type().equals("hostssl")))
        || rules.stream().anyMatch(it -> it.type().equals("hostnossl") && it.isReject());
  }

  /** The model for added lines if every client on another host needs a certificate. */
  private Optional<HbaRule> certificateRule() {
    var remote = remoteGrants();
    return remote.stream()
        .findFirst()
        .filter(_ -> remote.stream().allMatch(HbaRule::asksForCertificate));
  }

  private List<HbaRule> remoteGrants() {
    return rules.stream().filter(it -> it.isRemote() && !it.isReject()).toList();
  }

  private boolean canUseTls(Credentials role) {
    return !"disable".equals(role.tls().get("sslmode")) && needs.hasTls().getAsBoolean();
  }

  private static boolean hasCertificate(Credentials role) {
    return role.tls().containsKey("sslcert");
  }

  /** Whether some rule decides the attempt for certain, and each one that may decide it passes. */
  private boolean always(Attempt attempt, Predicate<HbaRule> passes) {
    var candidates = candidates(attempt);
    return !candidates.isEmpty()
        && candidates.getLast().matches(attempt) == Match.YES
        && candidates.stream().allMatch(passes);
  }

  private List<HbaRule> grants(Attempt attempt) {
    return candidates(attempt).stream().filter(it -> !it.isReject()).toList();
  }

  private List<HbaRule> candidates(Attempt attempt) {
    var candidates = new ArrayList<HbaRule>();
    for (var rule : rules) {
      var match = rule.matches(attempt);
      if (match != Match.NO) {
        candidates.add(rule);
      }
      if (match == Match.YES) {
        break;
      }
    }
    return candidates;
  }
}
