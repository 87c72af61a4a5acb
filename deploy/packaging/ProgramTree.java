// SPDX-License-Identifier: Apache-2.0
import java.io.IOException;
import java.io.StringReader;
import java.lang.ProcessBuilder.Redirect;
import java.lang.module.ModuleFinder;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.stream.Stream;

/**
 * Makes the directory PARENT/rhizome-VERSION, which is the content of one platform's archive. Run
 * it in the root of a checkout, on any system:
 *
 * <pre>java deploy/packaging/ProgramTree.java DISTRIBUTION PARENT PLATFORM REPOSITORY JAVA</pre>
 *
 * <p>REPOSITORY is Maven's local repository. JAVA is the source of the Java runtime: {@code own}
 * for the running JDK, a directory of jmods, or {@code none}.
 */
final class ProgramTree {
  /** The names that ONNX Runtime, DJL and Netty have for one platform. */
  private record Names(String onnx, String djl, String netty) {}

  private static final Map<String, Names> PLATFORMS =
      Map.of(
          "linux-x86_64", new Names("linux-x64", "linux-x86_64", "linux-x86_64"),
          "linux-aarch64", new Names("linux-aarch64", "linux-aarch64", "linux-aarch_64"),
          "windows-x86_64", new Names("win-x64", "win-x86_64", "windows-x86_64"),
          "macos-aarch64", new Names("osx-aarch64", "osx-aarch64", "osx-aarch_64"));
  private static final String MODULES =
      "java.se,jdk.charsets,jdk.httpserver,jdk.internal.jvmstat,jdk.jcmd,jdk.jfr,"
          + "jdk.management,jdk.management.agent,jdk.naming.dns,jdk.net,jdk.security.auth,"
          + "jdk.unsupported,jdk.zipfs";
  private static final Path JDK = Path.of(System.getProperty("java.home"));

  private final Path from;
  private final Path tree;
  private final Path components;

  private ProgramTree(Path from, Path parent) throws IOException {
    this.from = from;
    String mainJar = find(from.resolve("lib"), "rhizome-node-cli-*.jar").getFileName().toString();
    tree = parent.resolve(mainJar.replaceAll("-node-cli|-SNAPSHOT|\\.jar", ""));
    components = tree.resolve("COMPONENTS.tsv");
  }

  public static void main(String[] args) throws IOException, InterruptedException {
    ProgramTree program = new ProgramTree(Path.of(args[0]), Path.of(args[1]));
    Names names = Objects.requireNonNull(PLATFORMS.get(args[2]), "unknown platform " + args[2]);
    program.copyJars(names);
    program.listComponents(args[3]);
    program.keepNatives("onnxruntime-*.jar", "ai/onnxruntime/native/" + names.onnx());
    program.keepNatives("tokenizers-*.jar", "native/lib/" + names.djl());
    program.keepNatives("pytorch-jni-*.jar", "jnilib/" + names.djl());
    program.copyOtherFiles(args[2].startsWith("windows"));
    if (args[4].equals("own")) {
      program.addOwnRuntime();
    } else if (!args[4].equals("none")) {
      program.addRuntimeOf(Path.of(args[4]), args[2]);
    }
  }

  private void copyJars(Names names) throws IOException {
    try (DirectoryStream<Path> jars = Files.newDirectoryStream(from.resolve("lib"), "*.jar")) {
      for (Path jar : jars) {
        String name = jar.getFileName().toString();
        boolean foreign =
            name.matches(".*-(linux|osx|windows)-.*") && !name.endsWith(names.netty() + ".jar");
        if (!foreign && !name.startsWith("pytorch-native-")) {
          Files.copy(jar, place("lib/" + name.replaceFirst("^(rhizome-.*)-SNAPSHOT", "$1")));
        }
      }
    }
  }

  private void listComponents(String repository) throws IOException, InterruptedException {
    List<String> arguments =
        List.of(
            "-XX:TieredStopAtLevel=1",
            "deploy/packaging/Components.java",
            repository,
            tree.resolve("lib").toString());
    if (!runTool("java", arguments, Redirect.to(components.toFile()))) {
      throw new IOException("cannot list the components, for the reason above");
    }
  }

  /**
   * Deletes debug symbols from a jar, and the directories beside that of the platform's libraries.
   * Files beside it stay, because DJL reads its version from them.
   */
  private void keepNatives(String jarGlob, String libraries) throws IOException {
    try (FileSystem jar = FileSystems.newFileSystem(find(tree.resolve("lib"), jarGlob))) {
      Path wanted = jar.getPath("/", libraries);
      Path platforms = wanted.getParent();
      for (Path entry : deepestFirst(platforms)) {
        Path directory = Files.isDirectory(entry) ? entry : entry.getParent();
        boolean foreign = !directory.equals(platforms) && !directory.startsWith(wanted);
        if (foreign || directory.toString().contains(".dSYM")) {
          Files.delete(entry);
        }
      }
    }
  }

  private void copyOtherFiles(boolean windows) throws IOException {
    Files.copy(Path.of("LICENSE"), place("LICENSE"));
    for (String example : List.of("digits.onnx", "seven.png")) {
      Files.copy(Path.of("deploy/models", example), place("examples/" + example));
    }
    if (windows) {
      Files.copy(Path.of("node/cli/src/main/dist/bin/rhizome.cmd"), place("bin/rhizome.cmd"));
      Files.copy(Path.of("deploy/installers/setup.cmd"), place("setup.cmd"));
    } else {
      for (String file :
          List.of("bin/rhizome", "bin/class-archive.sh", "bin/loader.sh", "lib/classes.list")) {
        Files.copy(from.resolve(file), place(file));
      }
    }
  }

  /** jlink needs the JDK's jmods, or a JDK that was built to link without them, as Temurin is. */
  private void addOwnRuntime() throws IOException, InterruptedException {
    if (ModuleFinder.ofSystem().find("jdk.jlink").isPresent() && linkRuntime()) {
      listRuntime(System.getProperty("java.vendor"), Runtime.version().toString());
      return;
    }
    for (Path leftover : deepestFirst(Files.createDirectories(tree.resolve("runtime")))) {
      Files.delete(leftover);
    }
    System.err.printf(
        "warning: jlink failed in %s, so the archive has no Java, and needs Java 25 or newer where it"
            + " runs; to include Java, install that JDK's jmods or set JAVA_HOME to another JDK%n",
        JDK);
  }

  private void addRuntimeOf(Path jmods, String platform) throws IOException, InterruptedException {
    // Without this check, jlink would take this JDK's modules, which run on another platform.
    if (!Files.exists(jmods.resolve("java.base.jmod"))) {
      throw new IOException(jmods + " has no java.base.jmod; put the jmods for " + platform + " there");
    }
    if (!linkRuntime("--module-path", jmods.toString())) {
      throw new IOException("jlink of " + JDK + " cannot link the modules in " + jmods);
    }
    Properties release = new Properties();
    release.load(new StringReader(Files.readString(tree.resolve("runtime/release"))));
    listRuntime("OpenJDK", release.getProperty("JAVA_VERSION").replace("\"", ""));
  }

  private void listRuntime(String vendor, String version) throws IOException {
    String row = "java:%s\t%s\tsee runtime/legal\n".formatted(vendor, version);
    Files.writeString(components, row, StandardOpenOption.APPEND);
  }

  private boolean linkRuntime(String... options) throws IOException, InterruptedException {
    List<String> arguments = new ArrayList<>(List.of(options));
    arguments.addAll(List.of("--add-modules", MODULES, "--no-header-files", "--no-man-pages"));
    // Debian's jmods have 600 MB of debug symbols.
    arguments.add("--exclude-files=**.debuginfo");
    arguments.addAll(List.of("--output", tree.resolve("runtime").toString()));
    return runTool("jlink", arguments, Redirect.INHERIT);
  }

  private static boolean runTool(String tool, List<String> arguments, Redirect output)
      throws IOException, InterruptedException {
    ProcessBuilder process = new ProcessBuilder(JDK.resolve("bin/" + tool).toString());
    process.command().addAll(arguments);
    return process.inheritIO().redirectOutput(output).start().waitFor() == 0;
  }

  /** Returns the path of a new file in the tree, and creates its directory. */
  private Path place(String name) throws IOException {
    Files.createDirectories(tree.resolve(name).getParent());
    return tree.resolve(name);
  }

  private static Path find(Path directory, String glob) throws IOException {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, glob)) {
      for (Path file : files) {
        return file;
      }
    }
    throw new IOException(directory + " has no " + glob + "; build the distribution again");
  }

  private static List<Path> deepestFirst(Path directory) throws IOException {
    try (Stream<Path> entries = Files.walk(directory)) {
      return entries.sorted(Comparator.reverseOrder()).toList();
    }
  }
}
