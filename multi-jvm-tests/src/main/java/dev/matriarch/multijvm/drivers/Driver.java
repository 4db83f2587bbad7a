package dev.matriarch.multijvm.drivers;

import dev.matriarch.multijvm.cluster.Unpacked;
import dev.matriarch.multijvm.os.Choice;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** A driver, with the pool that its users usually have. */
public enum Driver implements Choice {
  PSYCOPG,
  PSYCOPG2,
  SQLALCHEMY,
  DJANGO,
  ASYNCPG,
  NODE_POSTGRES,
  PGX,
  PGX4,
  HIKARI;

  private static final Map<Driver, Path> PROGRAMS = new ConcurrentHashMap<>();

  /** The value of {@code dsn --for}. */
  public String form() {
    return switch (this) {
      case PSYCOPG2 -> "libpq";
      case HIKARI -> "jdbc";
      case PSYCOPG, SQLALCHEMY, DJANGO, ASYNCPG, NODE_POSTGRES, PGX, PGX4 -> option();
    };
  }

  /** How many connections it has open at most, for an application's four sessions. */
  public int connections() {
    return switch (this) {
      case ASYNCPG, HIKARI -> 10;
      case PSYCOPG, PSYCOPG2, SQLALCHEMY, DJANGO, NODE_POSTGRES, PGX, PGX4 -> 4;
    };
  }

  Path program() {
    return PROGRAMS.computeIfAbsent(this, it -> Unpacked.path("drivers", it.option()));
  }
}
