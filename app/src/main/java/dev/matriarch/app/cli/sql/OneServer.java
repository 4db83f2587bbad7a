package dev.matriarch.app.cli.sql;

import dev.matriarch.app.cli.restart.ChosenMembers;
import dev.matriarch.app.cli.restart.ChosenMembers.Role;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.response.ClusterReport.Member;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import picocli.CommandLine.Option;

/** The options that select a PostgreSQL server. */
public final class OneServer {
  @Option(
      names = {"-r", "--role"},
      paramLabel = "ROLE",
      description = "Use a member with this role: ${COMPLETION-CANDIDATES}.")
  private Optional<Role> role = Optional.empty();

  @Option(
      names = {"-m", "--member"},
      paramLabel = "MEMBER",
      description = "Use this member.")
  private Optional<String> member = Optional.empty();

  public Role role(Role otherwise) {
    return role.orElse(member.isPresent() ? Role.ANY : otherwise);
  }

  /**
   * The matching members.
   *
   * @throws CliFailure if there is none
   */
  public List<Member> in(ClusterReport cluster, Role otherwise) {
    requireOneOption();
    var fitting =
        ChosenMembers.of(cluster, member.stream().toList(), role(otherwise)).stream()
            .filter(it -> it.postgres().isPresent())
            .toList();
    if (fitting.isEmpty()) {
      throw new CliFailure(
          member
              .map("%s does not run PostgreSQL"::formatted)
              .orElseGet(() ->
                  "no member of cluster %s has the role %s"
                      .formatted(
                          cluster.scope(), role(otherwise).name().toLowerCase(Locale.ROOT))));
    }
    return fitting;
  }

  public boolean namesRole() {
    return role.isPresent();
  }

  public boolean namesMember() {
    return member.isPresent();
  }

  public void requireOneOption() {
    if (role.isPresent() && member.isPresent()) {
      throw new CliFailure("--role and --member cannot be used together");
    }
  }

  public String describe(Role otherwise) {
    return member
        .map(it -> "member " + it)
        .orElse("role " + role(otherwise).name().toLowerCase(Locale.ROOT));
  }
}
