// SPDX-License-Identifier: Apache-2.0
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.xpath.XPath;
import javax.xml.xpath.XPathFactory;
import javax.xml.xpath.XPathNodes;
import org.w3c.dom.Node;

/**
 * Prints the Maven coordinates and licences of a directory's jars as a table: {@code java
 * Components.java REPOSITORY DIRECTORY}
 *
 * <p>The licences are those that a jar's pom, or its nearest parent, declares in the local Maven
 * repository. Fails if a jar has none.
 */
final class Components {
  /** The build merges the three jars of Bouncy Castle into this one. */
  private static final Pattern MERGED = Pattern.compile("bouncycastle-(.*)-unsigned\\.jar");

  private final XPath xpath = XPathFactory.newInstance().newXPath();
  private final Path repository;
  private final Map<String, List<Path>> jarsByName;

  private Components(Path repository) throws IOException {
    this.repository = repository;
    try (Stream<Path> files = Files.walk(repository)) {
      jarsByName =
          files
              .filter(file -> name(file).endsWith(".jar"))
              .sorted()
              .collect(Collectors.groupingBy(Components::name));
    }
  }

  public static void main(String[] args) throws Exception {
    Components components = new Components(Path.of(args[0]).toRealPath());
    SortedSet<String> rows = new TreeSet<>();
    try (Stream<Path> files = Files.list(Path.of(args[1]))) {
      for (Path jar : files.filter(file -> !name(file).startsWith("rhizome-")).toList()) {
        for (Path original : components.findOriginals(jar)) {
          rows.add(components.describe(original));
        }
      }
    }
    System.out.print("component\tversion\tlicence\n" + String.join("\n", rows) + "\n");
  }

  /** Returns the jars of the repository that a jar was made from. */
  private List<Path> findOriginals(Path jar) throws IOException {
    Matcher merged = MERGED.matcher(name(jar));
    if (merged.matches()) {
      return Stream.of("bcpkix", "bcprov", "bcutil")
          .map(part -> jarsNamed(part + "-jdk18on-" + merged.group(1) + ".jar").get(0))
          .toList();
    }
    // Jars of different groups may have the same name, such as annotations-1.0.jar.
    for (Path candidate : jarsNamed(name(jar))) {
      if (Files.mismatch(candidate, jar) < 0) {
        return List.of(candidate);
      }
    }
    throw notInRepository(name(jar));
  }

  private List<Path> jarsNamed(String name) {
    if (!jarsByName.containsKey(name)) {
      throw notInRepository(name);
    }
    return jarsByName.get(name);
  }

  private IllegalStateException notInRepository(String name) {
    return new IllegalStateException(
        "%s is not in %s; set MAVEN_REPOSITORY to the repository that built it"
            .formatted(name, repository));
  }

  private String describe(Path original) throws Exception {
    Path version = repository.relativize(original).getParent();
    Path artifact = version.getParent();
    String group = artifact.getParent().toString().replace(File.separatorChar, '.');
    String component = group + ":" + name(artifact);
    List<String> licences = declaredLicences(group, name(artifact), name(version));
    if (licences.isEmpty()) {
      throw new IllegalStateException(
          "the pom of %s:%s declares no licence; replace that dependency"
              .formatted(component, name(version)));
    }
    return String.join("\t", component, name(version), String.join("; ", licences));
  }

  private List<String> declaredLicences(String group, String artifact, String version)
      throws Exception {
    Path pom =
        repository.resolve(
            Path.of(group.replace('.', '/'), artifact, version, artifact + "-" + version + ".pom"));
    DocumentBuilderFactory parsers = DocumentBuilderFactory.newInstance();
    parsers.setFeature("http://apache.org/xml/features/disallow-doctype-decl", true);
    Node project = parsers.newDocumentBuilder().parse(pom.toFile()).getDocumentElement();
    List<String> names = new ArrayList<>();
    for (Node name :
        xpath.evaluateExpression("licenses/license/name[text()]", project, XPathNodes.class)) {
      names.add(text(name, "."));
    }
    if (!names.isEmpty() || text(project, "parent").isEmpty()) {
      return names;
    }
    return declaredLicences(
        text(project, "parent/groupId"),
        text(project, "parent/artifactId"),
        text(project, "parent/version"));
  }

  private String text(Node node, String path) throws Exception {
    return xpath.evaluate("normalize-space(" + path + ")", node);
  }

  private static String name(Path path) {
    return path.getFileName().toString();
  }
}
