package dev.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;

/** A small file system in memory. A test that may not mount one is skipped. */
public record TestMount(Path path) implements AutoCloseable {
  public static TestMount at(Path path, int megabytes) throws IOException {
    Files.createDirectories(path);
    var mounted =
        run("mount", "-t", "tmpfs", "-o", "size=" + megabytes + "M", "tmpfs", path.toString());
    assumeTrue(mounted instanceof Outcome.Done, mounted.toString());
    return new TestMount(path);
  }

  /** Mounts it with the permissions of a data directory. */
  public static TestMount ownerOnly(Path path, int megabytes) throws IOException {
    var mount = at(path, megabytes);
    Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rwx------"));
    return mount;
  }

  public void resize(int megabytes) {
    assertThat(run("mount", "-o", "remount,size=" + megabytes + "M", path.toString()))
        .isInstanceOf(Outcome.Done.class);
  }

  public void forbidExecution() {
    assertThat(run("mount", "-o", "remount,noexec", path.toString()))
        .isInstanceOf(Outcome.Done.class);
  }

  @Override
  public void close() {
    assertThat(run("umount", "--lazy", path.toString())).isInstanceOf(Outcome.Done.class);
  }

  private static Outcome run(String... argv) {
    return PgCommand.of(Optional.empty(), List.of(argv)).runToSuccess(TestHost.PATIENCE);
  }
}
