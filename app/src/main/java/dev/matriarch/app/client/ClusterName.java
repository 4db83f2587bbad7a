package dev.matriarch.app.client;

import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Parameters;

/** The optional cluster name, which guards against running a command on the wrong cluster. */
public final class ClusterName {
  @Parameters(
      arity = "0..1",
      paramLabel = "CLUSTER",
      description = "The cluster name; the command fails if it does not match.")
  private List<String> scopes = new ArrayList<>();

  /** Empty, or the one name. */
  public List<String> scopes() {
    return scopes;
  }
}
