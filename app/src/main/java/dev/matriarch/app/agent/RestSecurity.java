package dev.matriarch.app.agent;

import dev.matriarch.app.configuration.MemberTls;
import dev.matriarch.app.tls.AgentServerTrust;
import dev.matriarch.app.tls.AgentTls;
import dev.matriarch.app.tls.Credentials;
import dev.matriarch.app.tls.Expiry;
import dev.matriarch.app.tls.RestCertificates;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.file.AtomicWriter;
import dev.matriarch.config.pem.PemContext;
import dev.matriarch.config.pem.PemFile;
import dev.matriarch.config.settings.RestApiSettings;
import dev.matriarch.config.source.TlsRequirementFile;
import dev.matriarch.http.ApiClient;
import dev.matriarch.http.RestPort;
import dev.matriarch.http.exchange.TlsOffer;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.protocol.status.NodeView;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;

/**
 * Combines the member's file, its current certificate and {@code security.restapi_tls} for the REST
 * API.
 */
final class RestSecurity {

  private final MemberFile file;
  private final Optional<AgentTls> tls;
  private final Supplier<Optional<NodeView>> view;
  private final TlsRequirementFile requirement;
  private volatile boolean storedRequirement;

  /** First built while the actor system starts, because the lease may be running out. */
  private volatile CompletableFuture<Optional<Contexts>> contexts;

  /** A reload replaces the contexts of the files, and a renewal the credentials. */
  private record Inputs(Credentials credentials, RestPort port, Optional<SSLContext> client) {}

  private record Contexts(
      Inputs from,
      RestCertificates cluster,
      Optional<SSLContext> server,
      Optional<SSLContext> client) {}

  RestSecurity(MemberFile file, Optional<AgentTls> tls, Supplier<Optional<NodeView>> view) {
    this.file = file;
    this.tls = tls;
    this.view = view;
    requirement = new TlsRequirementFile(file.get().cluster().dataDir());
    storedRequirement =
        requirement.read(
            DynamicSettingsReader.read(file.get().bootstrap().dcs())
                .settings()
                .security()
                .restapiTls());
    contexts =
        CompletableFuture.supplyAsync(
            () -> tls.map(it -> build(it, inputs(it))), BackgroundTask.executor("rest-security"));
  }

  /** Blocks only at the first call. */
  RestPort port() {
    var configured = file.restPort();
    var now = contexts.join();
    // A context must never be paired with another verify_client than it was built for.
    var server =
        now.filter(it -> it.from().port().tls().equals(configured.tls()))
            .map(Contexts::server)
            .orElse(configured.tls());
    return new RestPort(configured.settings(), server, now.map(Contexts::cluster), requiresTls());
  }

  /** For calls to the other members' REST APIs. */
  ApiClient client() {
    return new ApiClient(
        () -> contexts.join().flatMap(Contexts::client).or(file::memberTls),
        () -> {
          if (requiresTls()) {
            return TlsOffer.REQUIRED;
          }
          return tls.isPresent() ? TlsOffer.AVAILABLE : TlsOffer.NONE;
        });
  }

  /** Of the {@code restapi} section's certificates, as they are served. */
  List<Expiry> expiries() {
    var renewed =
        contexts
            .join()
            .filter(_ -> file.get().restApi().tls().filter(this::isMembers).isPresent())
            .map(it -> Expiry.of("restapi.certfile", it.from().credentials().chain()));
    return file.restExpiries().stream()
        .map(it -> renewed.filter(own -> own.key().equals(it.key())).orElse(it))
        .toList();
  }

  private boolean requiresTls() {
    return view.get()
        .filter(it -> it.record().isPresent())
        .map(it -> it.settings().security().restapiTls())
        .orElse(storedRequirement);
  }

  /** Follows changes, so that no request has to read a file. */
  void refresh() throws IOException {
    var current =
        tls.map(it -> {
          var inputs = inputs(it);
          return contexts
              .join()
              .filter(known -> known.from().equals(inputs))
              .orElseGet(() -> build(it, inputs));
        });
    contexts = CompletableFuture.completedFuture(current);
    var isRequired = requiresTls();
    if (isRequired == storedRequirement) {
      return;
    }
    AtomicWriter.at(requirement.path()).replace(TlsRequirementFile.encode(isRequired));
    storedRequirement = isRequired;
  }

  private Inputs inputs(AgentTls agent) {
    return new Inputs(agent.credentials(), file.restPort(), file.memberTls());
  }

  private Contexts build(AgentTls agent, Inputs inputs) {
    var credentials = inputs.credentials();
    var cluster = new RestCertificates(credentials, agent::isRevoked, agent.store().operators());
    var server =
        inputs.port().settings().tls().flatMap(it -> server(it, cluster)).or(inputs.port()::tls);
    var client =
        file.get()
            .store()
            .flatMap(_ ->
                MemberTls.of(
                        file.get(),
                        it ->
                            AgentServerTrust.context(
                                it,
                                credentials.authorities(),
                                credentials.names(),
                                agent::isRevoked))
                    .context());
    return new Contexts(inputs, cluster, server, client);
  }

  /** The context for {@code restapi.certfile}; empty to keep the one that the files gave. */
  private Optional<SSLContext> server(RestApiSettings.Tls files, RestCertificates cluster) {
    if (files.verifyClient() != RestApiSettings.VerifyClient.NONE) {
      return files
          .caFile()
          .filter(_ -> isMembers(files))
          .flatMap(it ->
              PemContext.part(
                  new PemContext.Named("restapi.cafile", it),
                  PemFile::certificates,
                  new ArrayList<>()))
          .map(it -> cluster.context(PemContext.trust(it)));
    }
    if (isMembers(files)) {
      return Optional.of(cluster.context());
    }
    return PemContext.read(
                Optional.of(MemberTls.own(files)), Optional.empty(), cluster.checkedLater())
            instanceof PemContext.Usable(var context)
        ? Optional.of(context)
        : Optional.empty();
  }

  private boolean isMembers(RestApiSettings.Tls files) {
    return file.get()
        .cluster()
        .tls()
        .filter(it -> it.certFile().equals(files.certFile()))
        .isPresent();
  }
}
