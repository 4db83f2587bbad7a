package dev.matriarch.multijvm.fault;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * A node's own file system, small enough to fill. The voter state is on a separate one, as in a
 * real installation. Needs root and loop devices.
 *
 * <p>It is the only partition of its device. Shrinking that partition makes the block layer fail
 * every read and write.
 */
public final class SmallDisk {
  /** Enough for 100 MB of data, a copy that was moved aside, and a new clone. */
  private static final String SIZE = "800M";

  /** A partition size, in sectors, that is smaller than the file system's first block. */
  private static final String NOTHING = "1";

  private static final Duration UNMOUNTING = Duration.ofSeconds(10);

  private final Path image;
  private final Path mount;
  private final String device;
  private final String sectors;
  private int freezes;
  private boolean broken;

  private SmallDisk(Path image, Path mount, String device, String sectors) {
    this.image = image;
    this.mount = mount;
    this.device = device;
    this.sectors = sectors;
  }

  /**
   * Gives each node a disk until the cluster ends. Call it before the nodes start.
   *
   * @return the disks in node order
   * @throws IllegalStateException if they cannot be created
   */
  public static List<SmallDisk> underAll(TestCluster cluster) {
    var disks = cluster.nodes().stream().map(SmallDisk::under).toList();
    cluster.whenItEnds(
        () -> disks.forEach(SmallDisk::thawForGood), () -> disks.forEach(SmallDisk::remove));
    return disks;
  }

  /**
   * Mounts a disk on the directory of a node that has not been started yet.
   *
   * @throws IllegalStateException if it cannot be created
   */
  public static SmallDisk under(JvmNode node) {
    return under(node, SIZE);
  }

  private static SmallDisk under(JvmNode node, String size) {
    var mount = node.folder();
    var image = mount.resolveSibling(node.name() + ".img");
    require("truncate", "-s", size, image.toString());
    var device = require("losetup", "--find", "--partscan", "--show", image.toString()).strip();
    var disk = new SmallDisk(image, mount, device, require("blockdev", "--getsz", device).strip());
    try {
      require("addpart", device, "1", "0", disk.sectors);
      require("mkfs.ext4", "-q", "-F", "-m", "0", disk.partition());
      // A shared mount propagates later mounts and unmounts to all nodes' namespaces.
      require("mount", "--bind", mount.toString(), mount.toString());
      require("mount", "--make-shared", mount.toString());
      disk.attach();
      require("chown", "postgres:postgres", mount.toString(), disk.state());
      return disk;
    } catch (IllegalStateException e) {
      disk.remove();
      throw e;
    }
  }

  /** As {@link #under}, but it holds the agent's files too, and is removed with the cluster. */
  public static SmallDisk onlyVolume(TestCluster cluster, JvmNode node, String size) {
    var disk = under(node, size);
    cluster.whenItEnds(disk::thawForGood, disk::remove);
    require("umount", disk.state());
    require("chown", "postgres:postgres", disk.state());
    return disk;
  }

  private String partition() {
    return device + "p1";
  }

  private String state() {
    return mount.resolve("state").toString();
  }

  private void attach() {
    require("mount", partition(), mount.toString());
    require("mkdir", "-p", state());
    require("mount", "-t", "tmpfs", "-o", "size=64M", "matriarch-state", state());
  }

  private String ballast(int number) {
    return mount.resolve("ballast" + number).toString();
  }

  /**
   * Fills the disk completely, with fallocate and then dd for the rest. May be called repeatedly.
   */
  public void fill() {
    leaveFree(0);
    var rest = "of=" + ballast(2);
    OsProcess.run(
        List.of(
            "dd", "if=/dev/zero", rest, "bs=4k", "oflag=append", "conv=notrunc", "status=none"));
  }

  /** Takes all space but these bytes, until {@link #makeRoom}. */
  public void leaveFree(long bytes) {
    var taken = mount.toFile().getUsableSpace() - bytes;
    OsProcess.run(List.of("fallocate", "-l", Long.toString(taken), ballast(1)));
  }

  /** Frees the space that {@link #fill} has used. */
  public void makeRoom() {
    // This fails on a broken disk; repair() repeats it.
    OsProcess.run(List.of("rm", "-f", ballast(1), ballast(2)));
  }

  /** Frees the blocks of deleted files in the image. They are free only after a journal commit. */
  public void trim() {
    require("sync", "--file-system", mount.toString());
    require("fstrim", mount.toString());
  }

  /** Blocks all writes until {@link #thaw}. */
  public synchronized void freeze() {
    if (!broken && freezes++ == 0) {
      require("fsfreeze", "--freeze", mount.toString());
    }
  }

  public synchronized void thaw() {
    if (freezes > 0 && --freezes == 0) {
      require("fsfreeze", "--unfreeze", mount.toString());
    }
  }

  /** Makes all writes and uncached reads fail with an I/O error. */
  synchronized void breakDown() {
    broken = true;
    // A frozen file system would block forever instead of failing.
    thawForGood();
    require("resizepart", device, "1", NOTHING);
  }

  /**
   * Restores the disk with its content from before the failure. That requires a remount, so no
   * process may be using it.
   */
  synchronized void repair() {
    var kept = mount.resolveSibling(mount.getFileName() + ".state").toString();
    require("resizepart", device, "1", sectors);
    require("cp", "-a", state(), kept);
    for (var folder : List.of(state(), mount.toString())) {
      Await.until("the end of the use of " + folder, UNMOUNTING, () -> unmounted(folder));
    }
    attach();
    require("cp", "-a", kept + "/.", state());
    require("rm", "-rf", kept);
    makeRoom();
    broken = false;
  }

  /** Loses the writes that were not synced. For an {@link #onlyVolume} that no process is using. */
  synchronized void dropUnsynced() {
    // The unmount cannot write anything back to a partition without sectors.
    require("resizepart", device, "1", NOTHING);
    Await.until("the end of the use of " + mount, UNMOUNTING, () -> unmounted(mount.toString()));
    require("resizepart", device, "1", sectors);
    require("mount", partition(), mount.toString());
  }

  private static boolean unmounted(String folder) {
    return OsProcess.run(List.of("umount", folder)).isEmpty();
  }

  /** Undoes all freezes, so that blocked processes can exit. */
  public synchronized void thawForGood() {
    if (freezes > 0) {
      freezes = 0;
      OsProcess.run(List.of("fsfreeze", "--unfreeze", mount.toString()));
    }
  }

  /** Unmounts and deletes the disk. No process may be using it. */
  public void remove() {
    // The path appears twice: for the disk, and for the bind mount under it.
    for (var folder : List.of(state(), mount.toString(), mount.toString())) {
      OsProcess.run(List.of("umount", "--lazy", folder));
    }
    OsProcess.run(List.of("losetup", "--detach", device));
    UncheckedFiles.delete(image);
  }

  private static String require(String... words) {
    return OsProcess.require(List.of(words));
  }
}
