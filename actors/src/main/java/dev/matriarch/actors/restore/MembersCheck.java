package dev.matriarch.actors.restore;

import dev.matriarch.actors.replacement.CloneSite;
import dev.matriarch.actors.replacement.DataLayout;
import dev.matriarch.actors.replacement.StepFailure;
import dev.matriarch.actors.upgrade.MemberFacts;
import dev.matriarch.actors.upgrade.UpgradeLinks;
import dev.matriarch.postgres.PostgresHost;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;

/** The check of all members just before a restore stops the primary. */
record MembersCheck(PostgresHost host, UpgradeLinks links) {
  /** Fails with one line for each problem. */
  void run(Path restored) throws IOException {
    var sizes = new HashMap<>(CloneSite.sizes(restored));
    // A member also refuses a clone unless it has room for the size of its old data.
    CloneSite.sizes(host.dataDir()).forEach((place, bytes) -> sizes.merge(place, bytes, Math::max));
    var problems = new ArrayList<String>();
    MemberFacts.ofOthers(links)
        .forEach((member, facts) ->
            facts
                .site()
                .map(it -> it.problems(sizes))
                .orElse(List.of())
                .forEach(it -> problems.add(member + ": " + it)));
    if (!problems.isEmpty()) {
      problems.add("To continue without a member, stop its agent and use --ignore-unreachable.");
    }
    problems.addAll(0, DataLayout.problems(host.dataDir()));
    StepFailure.ifAny(problems);
  }
}
