package dev.matriarch.testkit;

/** A client's request to a node. It took effect at an unknown moment between its two times. */
public interface ClientAttempt {
  String node();

  /** The timeline that the node reported in its response. */
  int timeline();

  long invoked();

  long completed();
}
