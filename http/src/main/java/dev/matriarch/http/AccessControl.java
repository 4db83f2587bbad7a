package dev.matriarch.http;

import dev.matriarch.config.settings.AllowedHost;
import dev.matriarch.config.settings.RestApiSettings;
import dev.matriarch.config.settings.RestApiSettings.VerifyClient;
import dev.matriarch.http.exchange.Answer;
import dev.matriarch.postgres.os.BackgroundTask;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Authorizes requests by allowlist, client certificate and password, as far as each is configured.
 * An operator's certificate replaces the last two. If none of them applies, only this host and the
 * members are admitted, because the dynamic configuration names commands.
 *
 * @param members the hosts of all members' REST APIs
 */
record AccessControl(RestPort port, Supplier<List<String>> members) {
  private static final int FORBIDDEN = 403;

  /**
   * The decision on a request.
   *
   * @param who the identity that the client has proven, even if it is refused
   * @param refusal empty if the request is allowed
   */
  record Admission(Optional<String> who, Optional<Answer> refusal) {
    static final Admission ANONYMOUS = new Admission(Optional.empty(), Optional.empty());

    Admission forbidden(String why) {
      return new Admission(who, Optional.of(Answer.text(FORBIDDEN, why)));
    }

    boolean isLogin() {
      return who.isPresent() && refusal.isEmpty();
    }
  }

  /**
   * @param authorization the value of the Authorization header
   */
  CompletionStage<Admission> admit(Caller caller, Optional<String> authorization) {
    var allowlist = port.settings().allowlist();
    return decide(caller, authorization, allowlist)
        .thenCompose(it ->
            it.equals(Admission.ANONYMOUS) && allowlist.equals(RestApiSettings.Allowlist.ANYWHERE)
                ? admitOwnHosts(caller.address())
                : CompletableFuture.completedFuture(it));
  }

  private CompletionStage<Admission> admitOwnHosts(InetAddress caller) {
    if (caller.isLoopbackAddress()) {
      return CompletableFuture.completedFuture(Admission.ANONYMOUS);
    }
    return CompletableFuture.supplyAsync(
        () ->
            isThisHost(caller) || isMember(caller)
                ? Admission.ANONYMOUS
                : Admission.ANONYMOUS.forbidden(
                    "the REST API has no login, so only the members' hosts may send this request."
                        + " Set restapi.authentication or restapi.allowlist on all members, and"
                        + " run `matriarch reload` on one of them."),
        BackgroundTask.executor("allowlist"));
  }

  /** A command that connects to another address than loopback also comes from that address. */
  private static boolean isThisHost(InetAddress caller) {
    try {
      return NetworkInterface.getByInetAddress(caller) != null;
    } catch (SocketException e) {
      return false;
    }
  }

  /**
   * Authorizes a leader's failsafe call. The member list alone does not restrict it, because it may
   * no longer include the leader.
   */
  CompletionStage<Admission> admitLeader(Caller caller, Optional<String> authorization) {
    var allowlist = port.settings().allowlist();
    return decide(
        caller,
        authorization,
        allowlist.hosts().isEmpty() ? new RestApiSettings.Allowlist(List.of(), false) : allowlist);
  }

  private CompletionStage<Admission> decide(
      Caller caller, Optional<String> authorization, RestApiSettings.Allowlist allowlist) {
    if (port.requiresTls() && caller.tls().isEmpty()) {
      return CompletableFuture.completedFuture(
          Admission.ANONYMOUS.forbidden(
              "this request requires TLS (security.restapi_tls). "
                  + (port.cluster().isPresent()
                      ? "Use https:// with the cluster's ca.crt."
                      : "Set cluster.tls or restapi.certfile on this member.")));
    }
    var login = login(caller, authorization);
    return isAllowed(caller.address(), allowlist)
        .thenApply(allowed -> allowed ? login : login.forbidden("Access is denied"));
  }

  private Admission login(Caller caller, Optional<String> authorization) {
    var holder = port.cluster().flatMap(it -> caller.chain().map(it::holder));
    return switch (holder.orElseGet(ClusterCertificates.Other::new)) {
      case ClusterCertificates.Operator(var name) ->
          new Admission(Optional.of("operator " + name), Optional.empty());
      case ClusterCertificates.Rejected(var why) -> Admission.ANONYMOUS.forbidden(why);
      case ClusterCertificates.Other _ -> configuredLogin(caller, authorization);
    };
  }

  private Admission configuredLogin(Caller caller, Optional<String> authorization) {
    var settings = port.settings();
    var verifies = settings.tls().filter(it -> it.verifyClient() != VerifyClient.NONE).isPresent();
    var subject =
        caller
            .chain()
            .filter(_ -> verifies && caller.isVerified())
            .map(it -> it.getFirst().getSubjectX500Principal().getName());
    if (verifies && subject.isEmpty()) {
      return Admission.ANONYMOUS.forbidden("client certificate required");
    }
    var refusal = new BasicAuth(settings.authentication()).denied(authorization);
    var user =
        settings
            .authentication()
            .filter(_ -> refusal.isEmpty())
            .map(RestApiSettings.Login::username);
    return new Admission(
        user.map(it -> it + subject.map(" with "::concat).orElse("")).or(() -> subject), refusal);
  }

  /** Checks the allowlist. DNS lookups can block, so they do not run on a request thread. */
  private CompletionStage<Boolean> isAllowed(
      InetAddress caller, RestApiSettings.Allowlist allowlist) {
    if (allowlist.hosts().isEmpty() && !allowlist.members()) {
      return CompletableFuture.completedFuture(true);
    }
    return CompletableFuture.supplyAsync(
        () -> isListed(caller, allowlist), BackgroundTask.executor("allowlist"));
  }

  private boolean isListed(InetAddress caller, RestApiSettings.Allowlist allowlist) {
    return allowlist.hosts().stream()
            .anyMatch(it ->
                switch (it) {
                  case AllowedHost.Network(var subnet) -> subnet.contains(caller);
                  case AllowedHost.Named(var name) -> addresses(name).anyMatch(caller::equals);
                })
        || (allowlist.members() && isMember(caller));
  }

  private boolean isMember(InetAddress caller) {
    return members.get().stream().flatMap(AccessControl::addresses).anyMatch(caller::equals);
  }

  private static Stream<InetAddress> addresses(String host) {
    try {
      return Stream.of(InetAddress.getAllByName(host));
    } catch (UnknownHostException e) {
      return Stream.empty();
    }
  }
}
