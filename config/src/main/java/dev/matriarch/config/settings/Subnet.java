package dev.matriarch.config.settings;

import java.math.BigInteger;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The addresses that equal {@code address} in the bits of {@code mask}. */
public record Subnet(InetAddress address, BigInteger mask) {
  public static Subnet of(InetAddress address, int prefix) {
    return new Subnet(
        address,
        BigInteger.ONE.negate().shiftLeft(address.getAddress().length * Byte.SIZE - prefix));
  }

  /**
   * Reads CIDR notation, such as {@code 10.1.0.0/16}.
   *
   * @param literal reads the address; programs differ in the forms that they accept
   */
  public static Optional<Subnet> parse(
      String text, Function<String, Optional<InetAddress>> literal) {
    var parts = text.split("/", -1);
    if (parts.length != 2 || !parts[1].matches("\\d{1,3}")) {
      return Optional.empty();
    }
    var prefix = Integer.parseInt(parts[1]);
    return literal
        .apply(parts[0])
        .filter(it -> prefix <= it.getAddress().length * Byte.SIZE)
        .map(it -> of(it, prefix));
  }

  /**
   * The addresses of this host's interfaces. As in PostgreSQL, an empty mask counts as a full one.
   */
  public static List<Subnet> ofThisHost() throws SocketException {
    return NetworkInterface.networkInterfaces()
        .flatMap(it -> it.getInterfaceAddresses().stream())
        .map(it ->
            it.getNetworkPrefixLength() > 0
                ? of(it.getAddress(), it.getNetworkPrefixLength())
                : only(it.getAddress()))
        .toList();
  }

  public static Subnet only(InetAddress address) {
    return new Subnet(address, BigInteger.ONE.negate());
  }

  public boolean contains(InetAddress other) {
    return other.getAddress().length == address.getAddress().length
        && bits(other).xor(bits(address)).and(mask).signum() == 0;
  }

  public static BigInteger bits(InetAddress address) {
    return new BigInteger(1, address.getAddress());
  }

  public boolean isInside(Subnet larger) {
    return !mask.equals(larger.mask)
        && mask.and(larger.mask).equals(larger.mask)
        && new Subnet(address, larger.mask).text().equals(larger.text());
  }

  /**
   * The address and the mask. PgBouncer would never match an address that has bits outside its
   * mask.
   */
  public String text() {
    return text(bits(address).and(mask)) + " " + text(mask);
  }

  private String text(BigInteger bits) {
    var isV4 = address instanceof Inet4Address;
    var width = isV4 ? Byte.SIZE : Short.SIZE;
    return IntStream.iterate(
            address.getAddress().length * Byte.SIZE - width, it -> it >= 0, it -> it - width)
        .mapToObj(it ->
            Integer.toString(bits.shiftRight(it).intValue() & ((1 << width) - 1), isV4 ? 10 : 16))
        .collect(Collectors.joining(isV4 ? "." : ":"));
  }
}
