package dev.matriarch.protocol.model;

import java.util.Comparator;

/**
 * The end of a node's WAL: its newest timeline, and the LSN on it.
 *
 * <p>Positions compare by timeline first. That is sound because the cluster record assigns the
 * timelines, and the winner of a higher one has adopted everything that a majority stored before.
 *
 * @param timeline PostgreSQL's timeline ID, 1 for a new cluster; 0 without data
 */
public record Position(int timeline, Lsn lsn) implements Comparable<Position> {
  private static final Comparator<Position> ORDER =
      Comparator.comparingInt(Position::timeline).thenComparing(Position::lsn);

  @Override
  public int compareTo(Position other) {
    return ORDER.compare(this, other);
  }

  @Override
  public String toString() {
    return timeline + ":" + lsn;
  }
}
