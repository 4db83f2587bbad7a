package dev.matriarch.postgres;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * Loads this module's classes with a crash point before each call of {@code Files} that changes a
 * directory. The calls themselves stay real, and the product needs no hook.
 */
public final class CrashPoints extends ClassLoader {
  private static final String CHANGES = "move|copy|write.*|delete.*|create.*";

  private static Fault fault = Fault.CRASH;
  private static long pointsAhead = Long.MAX_VALUE;

  /** What happens at the chosen point. */
  public enum Fault {
    /** Neither this change nor a later one is made, also not by a {@code finally} block. */
    CRASH,
    /** Only this change fails. */
    ERROR
  }

  /** The code to interrupt. */
  public interface Work {
    void run() throws IOException;
  }

  private static final class Crash extends Error {
    private static final long serialVersionUID = 1;
  }

  private CrashPoints() {
    super(CrashPoints.class.getClassLoader());
  }

  /** Asks a new instance of the class, which has crash points in all that it calls. */
  public static Object load(Class<? extends Supplier<?>> type) throws ReflectiveOperationException {
    var constructor = new CrashPoints().loadClass(type.getName()).getDeclaredConstructor();
    constructor.setAccessible(true);
    return ((Supplier<?>) constructor.newInstance()).get();
  }

  /** Returns false if the work has ended before it reached this point, counted from 0. */
  public static boolean interrupt(Fault kind, int point, Work work) {
    fault = kind;
    pointsAhead = point;
    try {
      work.run();
    } catch (Crash | IOException _) {
      // The caller judges by the files.
    }
    var wasReached = pointsAhead < 0;
    pointsAhead = Long.MAX_VALUE;
    return wasReached;
  }

  /** Called by the loaded classes. */
  public static void reach() throws IOException {
    pointsAhead--;
    if (fault == Fault.CRASH && pointsAhead < 0) {
      throw new Crash();
    }
    if (pointsAhead == -1) {
      throw new IOException("Input/output error");
    }
  }

  @Override
  protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
    if (!name.startsWith(CrashPoints.class.getPackageName())
        || name.startsWith(CrashPoints.class.getName())) {
      return super.loadClass(name, resolve);
    }
    var loaded = findLoadedClass(name);
    return loaded == null ? findClass(name) : loaded;
  }

  @Override
  protected Class<?> findClass(String name) throws ClassNotFoundException {
    try (var file = getResourceAsStream(name.replace('.', '/') + ".class")) {
      var format = ClassFile.of();
      var bytes =
          format.transformClass(
              format.parse(Objects.requireNonNull(file).readAllBytes()),
              ClassTransform.transformingMethodBodies(CrashPoints::addPoint));
      return defineClass(name, bytes, 0, bytes.length);
    } catch (IOException e) {
      throw new ClassNotFoundException(name, e);
    }
  }

  private static void addPoint(CodeBuilder code, CodeElement element) {
    if (element instanceof InvokeInstruction call
        && call.owner().name().equalsString("java/nio/file/Files")
        && call.name().stringValue().matches(CHANGES)) {
      code.invokestatic(ClassDesc.of(CrashPoints.class.getName()), "reach", ConstantDescs.MTD_void);
    }
    code.with(element);
  }
}
