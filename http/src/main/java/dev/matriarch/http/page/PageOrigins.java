package dev.matriarch.http.page;

import dev.matriarch.protocol.status.NodeView;
import java.net.URI;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpRequest;

/**
 * Protects against cross-site request forgery: only the members' own web UIs may send change
 * requests.
 *
 * <p>Any website could make an operator's browser send a request with its remembered credentials.
 * Browsers add an Origin header that a page cannot forge. Other clients send none, and are not
 * affected.
 */
public record PageOrigins(Supplier<Optional<NodeView>> views) {
  /** Marks requests from the web UI, which shows its own login prompt. */
  public static final String MARK = "X-Matriarch-Page";

  /**
   * The origins of all members, such as {@code http://10.0.0.1:8008}, and the same with TLS. A page
   * stays open after its member has failed.
   */
  List<String> all() {
    return views.get().stream()
        .flatMap(it ->
            Stream.concat(
                it.members().values().stream(),
                it.unreachable().values().stream().flatMap(silence -> silence.last().stream())))
        .map(it -> URI.create(it.apiUrl()))
        .flatMap(it ->
            Stream.of(it.getScheme(), "https").map(scheme -> scheme + "://" + it.getRawAuthority()))
        .distinct()
        .toList();
  }

  /** The request's origin, if it is that of any member. */
  Optional<String> ofMember(HttpRequest request) {
    return header(request, "Origin").filter(it -> all().contains(it));
  }

  /**
   * Why a change request is rejected because of its origin; empty if it is allowed.
   *
   * @param hasLogin whether authentication is required. That defeats DNS rebinding, because the
   *     browser has no credentials for the foreign host name
   */
  public Optional<String> refused(HttpRequest request, boolean hasLogin) {
    var origin = header(request, "Origin");
    if (origin.isEmpty()) {
      return header(request, "Sec-Fetch-Site")
          .filter(it -> !it.equals("same-origin") && !it.equals("none"))
          .map(_ -> "cross-origin requests are not allowed");
    }
    if (ofMember(request).isPresent()) {
      return Optional.empty();
    }
    var here = header(request, "Host").orElse("");
    if (!origin.get().replaceFirst("^https?://", "").equalsIgnoreCase(here)) {
      return Optional.of(
          "cross-origin requests from %s are not allowed. Open /ui on a member of the cluster."
              .formatted(origin.get()));
    }
    return hasLogin || isKnown(here)
        ? Optional.empty()
        : Optional.of(
            "%s is not the host name of a member. Open /ui at the address of a member, or set restapi.authentication."
                .formatted(here));
  }

  /** Whether the host is an IP address, localhost, or a member's host name. */
  private boolean isKnown(String authority) {
    var host = authority.replaceFirst(":\\d+$", "").toLowerCase(Locale.ROOT);
    return host.equals("localhost")
        || host.startsWith("[")
        || host.matches("[0-9.]+")
        || // URI.getHost() is null for a name with an underscore.
        all().stream()
            .map(it -> it.replaceAll("^\\w+://|:\\d+$", ""))
            .anyMatch(host::equalsIgnoreCase);
  }

  private static Optional<String> header(HttpRequest request, String name) {
    return request.getHeader(name).map(HttpHeader::value);
  }
}
