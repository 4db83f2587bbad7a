package dev.matriarch.multijvm.sweep;

import dev.matriarch.multijvm.os.Choice;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The result of a case.
 *
 * @param detail one line
 */
record Result(String name, Status status, long seconds, String detail) {
  enum Status implements Choice {
    PASSED,
    /** Passed, but a data directory was replaced. */
    CLONED,
    /** Passed, but there was no primary until the dead host returned, as {@link Outage} allows. */
    WAITED,
    /** No check failed, but the step was not seen, or the cut came too late. */
    MISSED,
    FAILED
  }

  boolean isDone() {
    return status != Status.MISSED && status != Status.FAILED;
  }

  String line() {
    return String.join("\t", name, status.option(), Long.toString(seconds), detail);
  }

  /** Reads a {@link #line}; empty if it is damaged. */
  static Optional<Result> parse(String line) {
    var fields = line.split("\t", 4);
    return Stream.of(Status.values())
        .filter(it ->
            fields.length == 4 && it.option().equals(fields[1]) && fields[2].matches("[0-9]{1,9}"))
        .findFirst()
        .map(it -> new Result(fields[0], it, Long.parseLong(fields[2]), fields[3]));
  }
}
