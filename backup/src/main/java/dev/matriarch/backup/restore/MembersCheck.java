package dev.matriarch.backup.restore;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.replacement.CloneSite;
import dev.matriarch.replacement.DataLayout;
import dev.matriarch.replacement.MemberFacts;
import dev.matriarch.replacement.StepFailure;
import dev.matriarch.replacement.UpgradeLinks;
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
