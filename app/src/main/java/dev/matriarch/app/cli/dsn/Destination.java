package dev.matriarch.app.cli.dsn;

import dev.matriarch.protocol.model.Endpoint;
import java.util.List;

/** Where a driver connects, and what it must cope with there. */
record Destination(List<Endpoint> servers, Kind kind, Pooling pooling, Choice choice) {
  enum Kind {
    /** HAProxy ends the sessions of a dead host, so the driver needs no timeouts. */
    HAPROXY,

    /** The read port, where the primary serves while no standby can. */
    HAPROXY_READ,
    VIRTUAL_IP,
    HOST_LIST
  }

  enum Pooling {
    NONE,

    /** All PgBouncers keep each client's named prepared statements. */
    WITH_NAMED_STATEMENTS,

    /** One does not, or that is unknown. */
    WITHOUT_NAMED_STATEMENTS
  }

  /** The role that the driver must look for among the servers. */
  enum Choice {
    ANY,
    PRIMARY,
    STANDBY
  }

  boolean isHaproxy() {
    return kind == Kind.HAPROXY || kind == Kind.HAPROXY_READ;
  }

  boolean needsTimeouts() {
    return !isHaproxy();
  }

  boolean isPooled() {
    return pooling != Pooling.NONE;
  }

  boolean losesNamedStatements() {
    return pooling == Pooling.WITHOUT_NAMED_STATEMENTS;
  }
}
