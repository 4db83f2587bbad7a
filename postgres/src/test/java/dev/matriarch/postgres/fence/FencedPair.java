package dev.matriarch.postgres.fence;

import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.PgFixture.Node;
import java.io.IOException;

/** A primary, and a standby with a fence that streams from it. */
public final class FencedPair implements AutoCloseable {
  final PgFixture fixture = new PgFixture();
  public final Node primary;
  public final FencedNode standby;

  public FencedPair() throws Exception {
    try {
      primary = fixture.primary("a");
      standby = new FencedNode(fixture.standby("b", primary));
    } catch (Exception | Error e) {
      fixture.close();
      throw e;
    }
  }

  /** Adds a standby of the primary. The caller must close it. */
  public FencedNode another(String name) throws Exception {
    return new FencedNode(fixture.standby(name, primary));
  }

  @Override
  public void close() throws IOException {
    standby.close();
    fixture.close();
  }
}
