package dev.matriarch.app.agent;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.matriarch.actors.Node;
import dev.matriarch.actors.certificate.CertificateStore;
import dev.matriarch.actors.event.EventRecorder;
import dev.matriarch.app.configuration.AgentFile;
import dev.matriarch.app.tls.AgentTls;
import dev.matriarch.app.tls.Authority;
import dev.matriarch.app.tls.Certificates;
import dev.matriarch.app.tls.MemberCertificates;
import dev.matriarch.app.tls.OwnCertificate;
import dev.matriarch.config.source.ConfigurationSource;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.protocol.certificate.CertificateLedger;
import dev.matriarch.protocol.certificate.HeldCertificate;
import dev.matriarch.protocol.certificate.Revocation;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Witnesses in this JVM, connected by TLS. */
@Tag("postgres")
final class CertificateExchangeTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @TempDir private Path folder = Path.of("");
  private final List<ActorSystem<Node.Command>> systems = new ArrayList<>();
  private final Map<String, String> addresses = new TreeMap<>();

  private record Witness(AgentTls tls, Latest<Optional<NodeView>> view) {
    boolean hears(String member) {
      return view.get().flatMap(it -> it.statusIfReachable(new NodeId(member))).isPresent();
    }

    X509Certificate certificate() {
      return tls.credentials().chain().getFirst();
    }
  }

  @AfterEach
  void stop() {
    systems.forEach(ActorSystem::terminate);
    systems.forEach(it -> it.getWhenTerminated().toCompletableFuture().join());
  }

  @Test
  void aMemberThatWasDownGetsItsRenewalAndCutsOffARevokedHost() throws Exception {
    var authority = Authority.root(folder, "root");
    for (var name : List.of("a", "b", "c")) {
      authority.member(name);
      addresses.put(name, "127.0.0.1:" + FreePorts.next());
    }
    authority.openssl(
        "x509 -req -in b.csr -extfile b.ext -CA root.crt -CAkey root.key -days 500 -out renewed.crt"
            .split(" "));
    var renewed = Certificates.decode(Files.readString(folder.resolve("renewed.crt")));
    var outdated = start("b");
    var removed = start("c");
    await(() -> outdated.hears("c") && removed.hears("b"));
    var store = new CertificateStore(Files.createDirectory(folder.resolve("a")));
    store.merge(
        new CertificateLedger(
            List.of(
                new HeldCertificate(
                    new NodeId("b"),
                    Certificates.facts(renewed),
                    true,
                    Certificates.encode(renewed))),
            Set.of(
                new Revocation(
                    false,
                    "c",
                    Set.of(),
                    Set.of("c"),
                    Instant.now().getEpochSecond() + 1,
                    Set.of()))));
    store.save();

    var informed = start("a");

    await(() ->
        informed
            .view()
            .get()
            .filter(it ->
                new MemberCertificates(informed.tls().store(), it)
                    .lacking(store.get())
                    .equals(List.of(new NodeId("c"))))
            .isPresent());
    await(() -> !outdated.hears("c") && !removed.hears("b") && outdated.hears("a"));
    assertThat(systems).noneMatch(it -> it.getWhenTerminated().toCompletableFuture().isDone());
    assertThat(outdated.certificate()).isEqualTo(renewed);
    var restarted = ((AgentFile.Usable) AgentFile.read(source("b"))).tls().orElseThrow();
    assertThat(restarted.credentials().chain()).containsExactly(renewed);
    assertThat(restarted.isRevoked(removed.certificate())).isTrue();
  }

  private static void await(BooleanSupplier condition) {
    var deadline = Instant.now().plus(TIMEOUT);
    while (!condition.getAsBoolean()) {
      assertThat(Instant.now()).isBefore(deadline);
      LockSupport.parkNanos(Duration.ofMillis(50).toNanos());
    }
  }

  private ConfigurationSource source(String name) throws IOException {
    var text =
        """
        {scope: main, name: %1$s, restapi: {listen: 127.0.0.1}, cluster: {data_dir: %2$s/%1$s, members: %3$s,
          tls: {certfile: %2$s/%1$s.crt, keyfile: %2$s/%1$s.key, cafile: %2$s/root.crt}}}
        """
            .formatted(name, folder, new ObjectMapper().writeValueAsString(addresses));
    return ConfigurationSource.of(
        Optional.of(Files.writeString(folder.resolve(name + ".yml"), text)));
  }

  private Witness start(String name) throws IOException {
    var source = source(name);
    var read = (AgentFile.Usable) AgentFile.read(source);
    var file = new MemberFile(source, read.settings(), read.rest());
    var witness = new Witness(read.tls().orElseThrow(), new Latest<>(Optional.empty()));
    OwnCertificate.maintain(witness.tls(), read.settings(), new Problems(), () -> {});
    var parts =
        new Node.Parts(
            file,
            file.rotations(),
            read.tls().map(AgentTls::store),
            folder,
            "test",
            witness.view(),
            new Latest<>(Node.Ending.FAILED),
            Optional.empty(),
            new EventRecorder(file),
            new Problems());
    systems.add(
        ActorSystem.create(Node.create(parts), "matriarch", PekkoSetup.of(file, read.tls())));
    return witness;
  }
}
