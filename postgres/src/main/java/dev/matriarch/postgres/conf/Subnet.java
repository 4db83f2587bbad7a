package dev.matriarch.postgres.conf;

import java.math.BigInteger;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.List;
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

  boolean isInside(Subnet larger) {
    return !mask.equals(larger.mask)
        && mask.and(larger.mask).equals(larger.mask)
        && new Subnet(address, larger.mask).text().equals(larger.text());
  }

  /**
   * The address and the mask. PgBouncer would never match an address that has bits outside its
   * mask.
   */
  String text() {
    return text(HbaRule.bits(address).and(mask)) + " " + text(mask);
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
