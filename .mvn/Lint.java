import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Executors;
import javax.tools.ToolProvider;

/**
 * Runs the compiler's lint checks, Error Prone and NullAway on the sources and tests of all built
 * modules. One JVM does it all, so that Error Prone is loaded and warmed up only once.
 */
final class Lint {
  private static final int THREADS = 2;
  private static final List<String> OPTIONS =
      List.of(
          "-Xlint:all,-processing,-classfile,-serial,-path",
          "-Werror",
          "-proc:none",
          "-XDcompilePolicy=simple",
          "--should-stop=ifError=FLOW",
          "--should-stop=ifNoError=FLOW",
          "-Xplugin:ErrorProne -XepDisableWarningsInGeneratedCode -Xep:NullAway:ERROR"
              + " -XepOpt:NullAway:OnlyNullMarked=true -XepOpt:NullAway:JSpecifyMode=false",
          "--processor-path=" + System.getProperty("java.class.path"));

  /** The sources or the tests of one module. */
  private record Unit(String classPath, List<String> files) {}

  public static void main(String[] args) throws Exception {
    var units = new ArrayList<Unit>();
    try (var modules =
        Files.newDirectoryStream(Path.of(""), it -> Files.exists(it.resolve("pom.xml")))) {
      for (var module : modules) {
        // The module's own classes include the generated builders, which are not linted.
        var classPath =
            "%1$s/target/classes:%1$s/target/test-classes:".formatted(module)
                + Files.readString(module.resolve("target/classpath"));
        units.add(new Unit(classPath, files(module.resolve("src/main"))));
        units.add(new Unit(classPath, files(module.resolve("src/test"))));
      }
    }
    units.removeIf(it -> it.files().isEmpty());
    units.sort(Comparator.comparing(it -> -it.files().size()));
    try (var threads = Executors.newFixedThreadPool(THREADS)) {
      for (var result : units.stream().map(it -> threads.submit(() -> passes(it))).toList()) {
        if (!result.get()) {
          System.exit(1);
        }
      }
    }
  }

  private static List<String> files(Path directory) throws IOException {
    var sources = directory.resolve("java");
    if (Files.notExists(sources)) {
      return List.of();
    }
    try (var files = Files.walk(sources)) {
      return files.map(Path::toString).filter(it -> it.endsWith(".java")).sorted().toList();
    }
  }

  private static boolean passes(Unit unit) {
    var arguments = new ArrayList<>(OPTIONS);
    arguments.add("--class-path=" + unit.classPath());
    arguments.addAll(unit.files());
    var output = new ByteArrayOutputStream();
    var status =
        ToolProvider.getSystemJavaCompiler()
            .run(null, output, output, arguments.toArray(String[]::new));
    System.err.writeBytes(output.toByteArray());
    return status == 0;
  }
}
