package dev.matriarch.multijvm.cluster;

/** A soft limit of a process that runs as {@code postgres}. */
public enum ResourceLimit {
  THREADS("--nproc"),
  FILE_DESCRIPTORS("--nofile");

  private final String option;

  ResourceLimit(String option) {
    this.option = option;
  }

  /** Lets the process have no more of this resource, and returns what restores its limit. */
  public Runnable exhaust(TestCluster cluster, long pid) {
    var process = "--pid=" + pid;
    var limit = cluster.asPostgres("prlimit", process, option, "--noheadings", "-oSOFT").require();
    cluster.asPostgres("prlimit", process, option + "=1:").require();
    return () ->
        cluster.asPostgres("prlimit", process, option + "=" + limit.strip() + ":").require();
  }
}
