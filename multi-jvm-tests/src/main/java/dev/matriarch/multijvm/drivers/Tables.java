package dev.matriarch.multijvm.drivers;

import dev.matriarch.multijvm.cluster.JvmNode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.stream.Stream;

/** The stored rows, each as "APPLICATION SESSION NUMBER". Even sessions write the credits. */
record Tables(List<String> credits, List<String> debits) {
  static Tables on(JvmNode primary) {
    var select = "SELECT concat_ws(' ', application, session, number) FROM ";
    return new Tables(primary.query(select + "credits"), primary.query(select + "debits"));
  }

  /** A row that is stored without an acknowledgement is no fault: only the answer was lost. */
  List<String> faults(List<String> acknowledged) {
    var faults = new ArrayList<String>();
    var stored = new HashSet<String>();
    for (var row : Stream.concat(credits.stream(), debits.stream()).toList()) {
      if (!stored.add(row)) {
        faults.add("duplicated: " + row);
      }
    }
    credits.stream().filter(it -> !isCredit(it)).forEach(it -> faults.add("misplaced: " + it));
    debits.stream().filter(Tables::isCredit).forEach(it -> faults.add("misplaced: " + it));
    acknowledged.stream()
        .filter(it -> !stored.contains(it))
        .forEach(it -> faults.add("lost: " + it));
    return faults;
  }

  private static boolean isCredit(String row) {
    return Integer.parseInt(row.split(" ", -1)[1]) % 2 == 0;
  }
}
