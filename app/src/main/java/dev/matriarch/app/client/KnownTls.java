package dev.matriarch.app.client;

import dev.matriarch.actors.certificate.LedgerFile;
import dev.matriarch.app.client.Encryption.ClearText;
import dev.matriarch.app.tls.AgentServerTrust;
import dev.matriarch.app.tls.Certificates;
import dev.matriarch.config.pem.ClientTls;
import dev.matriarch.config.pem.PemContext;
import dev.matriarch.config.pem.PemFile;
import dev.matriarch.config.source.TlsRequirementFile;
import dev.matriarch.config.yaml.YamlValue;
import dev.matriarch.protocol.certificate.CertificateLedger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** What one configuration file tells the commands about TLS. */
record KnownTls(KnownAgent file) {
  private static final String CLUSTER_CA = "cluster.tls.cafile";

  /**
   * @throws CliFailure if a file of the {@code ctl} section cannot be used
   */
  static Encryption of(List<KnownAgent> files, boolean insecureByHand, Consumer<String> warnings) {
    var all = files.stream().map(KnownTls::new).toList();
    var configured = all.stream().findFirst().map(KnownTls::client).orElse(ClientTls.DEFAULT);
    var client = insecureByHand ? configured.withoutVerification() : configured;
    var member = all.stream().filter(it -> it.file.agentDir().isPresent()).findFirst();
    if (!client.equals(ClientTls.DEFAULT)
        || member.flatMap(it -> it.file.text(CLUSTER_CA)).isPresent()) {
      Preloading.tls();
    }
    var context =
        member
            .flatMap(it -> it.withClusterCa(client))
            .or(() ->
                Optional.of(client)
                    .filter(it -> !it.equals(ClientTls.DEFAULT))
                    .map(ClientTls::read))
            .map(it ->
                switch (it) {
                  case PemContext.Usable(var usable) -> usable;
                  case PemContext.Unusable(var problems) ->
                      throw new CliFailure(KnownAgent.text(problems));
                });
    var isOperator =
        client
            .own()
            .flatMap(it -> certificates(it.certificate()))
            .flatMap(it -> Certificates.operator(it.getFirst()))
            .isPresent();
    if (isOperator || member.filter(KnownTls::requiresTls).isPresent()) {
      return new Encryption(context, ClearText.NEVER, warnings);
    }
    var mayRequireTls =
        member
            .map(it -> it.file.text(CLUSTER_CA).isPresent() && !it.seesAgentState())
            .orElse(client.authority().isPresent());
    return new Encryption(
        context,
        mayRequireTls && !client.insecure() ? ClearText.WITH_WARNING : ClearText.ALLOWED,
        warnings);
  }

  private ClientTls client() {
    var written = ClientTls.of(file.root());
    return new ClientTls(
        written
            .own()
            .map(it ->
                new PemContext.Own(located(it.certificate()), located(it.key()), it.password())),
        written.authority().map(this::located),
        written.insecure());
  }

  private PemContext.Named located(PemContext.Named named) {
    return new PemContext.Named(named.key(), file.located(named.file()));
  }

  private Optional<PemContext.Reading> withClusterCa(ClientTls client) {
    return file.text(CLUSTER_CA)
        .filter(it -> it.indexOf('\0') < 0)
        .flatMap(it -> certificates(located(new PemContext.Named(CLUSTER_CA, Path.of(it)))))
        .map(authorities -> {
          var ledger =
              new LedgerFile(file.agentDir().orElseThrow()).read().orElse(CertificateLedger.EMPTY);
          return AgentServerTrust.context(
              client, authorities, names(), it -> ledger.revokes(Certificates.facts(it)));
        });
  }

  /** {@code cluster.tls.names} with the members' hosts, as the agent has them. */
  private List<String> names() {
    var names = new ArrayList<String>();
    file.text("cluster.tls.names").ifPresent(names::add);
    if (file.root().at("cluster.tls.names").orElse(null)
        instanceof YamlValue.Sequence(var items, _)) {
      items.forEach(it -> KnownAgent.text(it).ifPresent(names::add));
    }
    if (!names.isEmpty()) {
      file.memberAddresses()
          .forEach(it -> names.add(Connection.endpoint(Connection.address(it)).host()));
    }
    return names;
  }

  private boolean requiresTls() {
    var initial =
        file.text("bootstrap.dcs.security.restapi_tls")
            .filter(it -> !it.matches("(?i)false|off|no|0"));
    return new TlsRequirementFile(file.agentDir().orElseThrow()).read(initial.isPresent());
  }

  /** Whether an agent has run here, and this user can read what it has stored. */
  private boolean seesAgentState() {
    return Stream.of("voter.json", "control")
        .anyMatch(it -> Files.exists(file.agentDir().orElseThrow().resolve(it)));
  }

  private static Optional<List<X509Certificate>> certificates(PemContext.Named named) {
    return PemContext.part(named, PemFile::certificates, new ArrayList<>());
  }
}
