package dev.matriarch.protocol.candidate;

import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.status.Hindrance;

/** A reason why a member is not promoted, even if the cluster has no other candidate. */
public sealed interface Bar {

  /** The description for operators. */
  String text();

  record Witness() implements Bar {
    @Override
    public String text() {
      return "it is a witness, which votes but does not run PostgreSQL";
    }
  }

  /** The tags forbid a promotion, as configured or as restricted by the agent. */
  record Tagged(Tags tags) implements Bar {
    @Override
    public String text() {
      return tags.imposedBecause()
          .orElseGet(() ->
              Boolean.TRUE.equals(tags.values().get("nofailover"))
                  ? "its nofailover tag is set"
                  : "its failover_priority tag is %d".formatted(tags.failoverPriority()));
    }
  }

  /** A passing state of its agent or its server. */
  record Hindered(Hindrance hindrance) implements Bar {
    @Override
    public String text() {
      return hindrance.text();
    }
  }

  /** Its queries would fail or return wrong results. An operator can promote it by name. */
  record OtherCollation(String text) implements Bar {}

  /** A problem of its host or its data, as the member describes it. */
  record Obstructed(String text) implements Bar {}
}
