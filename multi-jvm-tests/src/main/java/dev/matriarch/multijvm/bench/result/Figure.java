package dev.matriarch.multijvm.bench.result;

import java.util.Comparator;
import java.util.Locale;

/** What is measured. Times are since the fault unless said otherwise. */
public enum Figure {
  PROMOTED("a standby is promoted", "ms"),
  AGENT_BACK("agent is the leader again, since its start", "ms"),
  NEW_PRIMARY("new primary accepts writes", "ms"),
  CLIENT_OUTAGE("write outage of a client that tries all nodes", "ms"),
  WRITE_GAP("nobody's write acknowledged", "ms"),
  OLD_CUT_OFF("clients of the old primary cut off", "ms"),
  COMMIT_STALL("longest commit stall", "ms"),
  EARLY_STALL("longest commit before primary_race_backoff ends", "ms"),
  WRITER_OUTAGE("write outage of a writer that gives up after 1 s", "ms"),
  FIRST_REPLICA("first replica streams, since promotion", "ms"),
  DOUBLY_ACKNOWLEDGED("rows acknowledged while two nodes did", "rows"),
  OVERLAP("two nodes acknowledged", "ms"),
  LOST("acknowledged rows lost", "rows"),
  FAIL_OVERS("fail-overs", ""),
  WHOLE("whole again, since healing", "ms"),
  HEAL_GAP("nobody's write acknowledged while healing", "ms"),
  ROWS("rows acknowledged", "rows"),
  TRANSACTIONS("pgbench transactions", "1/s"),
  PRIMARY_CPU("CPU per minute, agent and guardian of the primary", "ms"),
  STANDBY_CPU("CPU per minute, agent and guardian of a standby", "ms");

  private final String text;
  private final String unit;

  Figure(String text, String unit) {
    this.text = text;
    this.unit = unit;
  }

  String text() {
    return text;
  }

  String unit() {
    return unit;
  }

  /** Sorts from best to worst. */
  Comparator<Double> order() {
    return this == ROWS || this == TRANSACTIONS
        ? Comparator.reverseOrder()
        : Comparator.naturalOrder();
  }

  /** The JSON key, with the suffix {@code _ms} for a time. */
  public String key() {
    var name = name().toLowerCase(Locale.ROOT);
    return unit.equals("ms") ? name + "_ms" : name;
  }
}
