package dev.matriarch.actors.request;

import dev.matriarch.config.dynamic.MemberReview;
import dev.matriarch.postgres.LibpqLogin;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.protocol.status.NodeView;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Refuses a change after which a member's PostgreSQL would fail {@code security.verify_servers}.
 */
record VerificationChecks(Optional<PostgresHost> host, NodeView view) {
  private static final String REFUSED = "security.verify_servers cannot be turned on: ";

  /** A sentence each. It logs in to every member if the change turns the key on. */
  List<String> refusals(MemberReview change) {
    if (!change.after().security().verifyServers()) {
      return List.of();
    }
    // What the servers would present afterwards cannot be tried in advance.
    var untried =
        Stream.of("ssl", "ssl_cert_file")
            .filter(it ->
                !Objects.equals(
                    change.before().parameters().get(it), change.after().parameters().get(it)))
            .map(it ->
                "postgresql.parameters.%s can change only while security.verify_servers is off. Turn that key on in a later change."
                    .formatted(it))
            .toList();
    if (!untried.isEmpty() || change.before().security().verifyServers()) {
      return untried;
    }
    return host.isEmpty()
        ? List.of(REFUSED + "the cluster has no leader.")
        : failures().stream()
            .map(it -> REFUSED + it + ". `matriarch doctor` names the remedy.")
            .toList();
  }

  /** Each reachable member whose server this host cannot verify, with the reason. */
  private List<String> failures() {
    var login = new LibpqLogin(host.orElseThrow());
    return view.allMembers().stream()
        .flatMap(it -> view.statusIfReachable(it).stream())
        .flatMap(member ->
            member
                .postgres()
                .flatMap(login::unverifiable)
                .map(why ->
                    "%s cannot verify PostgreSQL on %s: %s"
                        .formatted(view.self().node(), member.node(), why))
                .stream())
        .toList();
  }
}
