package dev.matriarch.multijvm.backup;

import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.cluster.Unpacked;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.ChildProcess;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.UncheckedFiles;
import dev.matriarch.testkit.FreePorts;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** SeaweedFS on loopback, with static keys and without telemetry. */
record S3Server(ChildProcess process, int port) implements AutoCloseable {
  private static final String IDENTITIES =
      """
      {"identities": [{"name": "trial", "actions": ["Admin", "Read", "List", "Write"],
        "credentials": [{"accessKey": "trial", "secretKey": "trial-secret"}]}]}
      """;

  static S3Server start(Path directory, Path log) {
    UncheckedFiles.write(directory.resolve("s3.json"), IDENTITIES);
    // pgBackRest 2.45 speaks only HTTPS.
    new Launch(
            List.of(
                "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -keyout s3.key -out s3.crt"
                    .split(" ", -1)))
        .from(directory)
        .require();
    var port = FreePorts.next();
    var words =
        new ArrayList<>(
            List.of(
                Unpacked.path("seaweedfs", "4.18").toString(),
                "-logtostderr",
                "server",
                "-dir=" + directory,
                "-ip=127.0.0.1",
                "-ip.bind=127.0.0.1",
                "-master.telemetry=false",
                "-master.peers=none",
                "-master.volumeSizeLimitMB=256",
                "-volume.max=32",
                "-filer.localSocket=filer.sock",
                "-s3",
                "-s3.localSocket=s3.sock",
                "-s3.config=s3.json",
                "-s3.key.file=s3.key",
                "-s3.cert.file=s3.crt",
                "-s3.port.iceberg=0",
                "-s3.port=" + port,
                "-s3.port.grpc=" + FreePorts.next()));
    for (var service : List.of("master", "volume", "filer")) {
      words.add("-%s.port=%d".formatted(service, FreePorts.next()));
      words.add("-%s.port.grpc=%d".formatted(service, FreePorts.next()));
    }
    var process = new Launch(words).from(directory).start(log);
    var createBucket =
        new Launch(
            List.of(
                "curl",
                "--silent",
                "--insecure",
                "--noproxy",
                "*",
                "--aws-sigv4",
                "aws:amz:us-east-1:s3",
                "--user",
                "trial:trial-secret",
                "--request",
                "PUT",
                "--write-out",
                "%{http_code}",
                "https://127.0.0.1:%d/backups".formatted(port)));
    Await.until(
        "the bucket",
        TestCluster.TIMEOUT,
        () -> createBucket.run().endsWith("200"),
        () -> createBucket.run() + process.log().tail(20));
    return new S3Server(process, port);
  }

  /** Returns the options of pgBackRest. */
  String repository() {
    return """
    repo1-type=s3
    repo1-path=/trial
    repo1-s3-bucket=backups
    repo1-s3-endpoint=127.0.0.1
    repo1-storage-port=%d
    repo1-storage-verify-tls=n
    repo1-s3-uri-style=path
    repo1-s3-region=us-east-1
    repo1-s3-key-type=shared
    repo1-s3-key=trial
    repo1-s3-key-secret=trial-secret
    """
        .formatted(port);
  }

  @Override
  public void close() {
    process.close();
    // No option moves these sockets.
    Pattern.compile("-(\\w+)\\.port\\.grpc=(\\d+)")
        .matcher(String.join(" ", process.command()))
        .results()
        .forEach(it ->
            UncheckedFiles.delete(
                Path.of("/tmp/seaweedfs-%s-grpc-%s.sock".formatted(it.group(1), it.group(2)))));
  }
}
