package dev.matriarch.backup.restore;

import dev.matriarch.postgres.CloneSpace;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.data.DataLayout;
import dev.matriarch.postgres.data.LayoutRules;
import dev.matriarch.replacement.MemberFacts;
import dev.matriarch.replacement.StepFailure;
import dev.matriarch.replacement.UpgradeLinks;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;

/** The check of all members just before a restore stops the primary. */
record MembersCheck(PostgresHost host, UpgradeLinks links) {
  /** Fails with one line for each problem. */
  void run(Path restored) throws IOException {
    var sizes = new HashMap<>(CloneSpace.sizes(restored));
    // A member also refuses a clone unless it has room for the size of its old data.
    CloneSpace.sizes(host.dataDir())
        .forEach((place, bytes) -> sizes.merge(place, bytes, Math::max));
    var problems = new ArrayList<String>();
    MemberFacts.ofOthers(links)
        .forEach((member, facts) ->
            facts.site().problems(sizes).forEach(it -> problems.add(member + ": " + it)));
    if (!problems.isEmpty()) {
      problems.add("To continue without a member, stop its agent and use --ignore-unreachable.");
    }
    problems.addAll(0, LayoutRules.obstaclesToRestore(DataLayout.of(host.dataDir())));
    StepFailure.ifAny(problems);
  }
}
