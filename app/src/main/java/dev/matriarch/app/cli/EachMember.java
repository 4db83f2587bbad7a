package dev.matriarch.app.cli;

import dev.matriarch.app.cli.restart.ChosenMembers;
import dev.matriarch.app.client.AgentClient.Reply;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.Dialect;
import dev.matriarch.protocol.response.ClusterReport.Member;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import picocli.CommandLine;

/**
 * Sends a request to several members in turn, and reports the results as {@code patronictl} does.
 */
final class EachMember {
  private EachMember() {}

  /** Prints each answer, and continues after a failure; returns the members that succeeded. */
  static List<Member> request(
      String action, List<Member> members, Function<Member, Reply> order, CommandLine command) {
    return request(
        action,
        members,
        order,
        (member, reply) ->
            "Success: %s%s for member %s"
                .formatted(action, reply.status() == 202 ? " scheduled" : "", member.name()),
        command);
  }

  /**
   * As above, with another line for a success.
   *
   * @throws CliFailure in {@code patronictl}, when an agent does not answer
   */
  static List<Member> request(
      String action,
      List<Member> members,
      Function<Member, Reply> order,
      BiFunction<Member, Reply, String> success,
      CommandLine command) {
    var isPatroni = Dialect.of(command.getCommandSpec()).isPatroni();
    var failures = isPatroni ? command.getOut() : command.getErr();
    var done = new ArrayList<Member>();
    for (var member : members) {
      try {
        var reply = order.apply(member);
        if (reply.status() == 200 || reply.status() == 202) {
          command.getOut().println(success.apply(member, reply));
          done.add(member);
        } else {
          failures.println(failure(action, member, reply));
        }
      } catch (CliFailure silent) {
        if (isPatroni) {
          throw silent;
        }
        failures.println(
            "Failed: %s for member %s, %s".formatted(action, member.name(), silent.getMessage()));
      }
    }
    return done;
  }

  static String failure(String action, Member member, Reply reply) {
    return "Failed: %s for member %s, status code=%d, (%s)"
        .formatted(action, member.name(), reply.status(), reply.text());
  }

  /**
   * Makes the command fail unless all members succeeded.
   *
   * @throws CliFailure with the names of those that failed
   */
  static void requireAll(String participle, List<Member> members, List<Member> done) {
    var failed = members.stream().filter(it -> !done.contains(it)).toList();
    if (!failed.isEmpty()) {
      throw new CliFailure("not %s: %s".formatted(participle, ChosenMembers.names(failed)));
    }
  }
}
