package dev.matriarch.config.settings;

import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;

/**
 * The PgBouncer on this host.
 *
 * @param sockets the Unix socket of each process; empty if the agent controls none
 * @param databases for each entry of {@code [databases]}, its options apart from the target
 */
public record PgBouncerSettings(List<Path> sockets, SortedMap<String, String> databases) {
  public static final PgBouncerSettings NONE =
      new PgBouncerSettings(List.of(), Collections.emptySortedMap());
}
