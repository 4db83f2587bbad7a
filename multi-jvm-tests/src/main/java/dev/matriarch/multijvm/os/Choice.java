package dev.matriarch.multijvm.os;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** An enum constant that can be chosen on the command line. */
public interface Choice {
  String name();

  /** The name on the command line. */
  default String option() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  static List<String> options(Choice[] all) {
    return Stream.of(all).map(Choice::option).toList();
  }
}
