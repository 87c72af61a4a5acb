// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * The names in a TorchScript module's {@code forward}. DJL does not tell them, so they are read
 * from the source code in the file.
 *
 * @param arguments the names after {@code self}; empty if the file has none
 * @param results the fields of the result if it is a named tuple of tensors, else empty
 * @param takesDictionary true if its first argument is a dictionary of the inputs
 */
public record TorchSignature(
    List<String> arguments, List<String> results, boolean takesDictionary) {
  private static final TorchSignature UNNAMED = new TorchSignature(List.of(), List.of(), false);

  /** Bounds the heap that one entry of the archive takes. */
  private static final int MAX_ENTRY_BYTES = 8 << 20;

  /** The pickle begins with its protocol version, and then the module and name of its class. */
  private static final Pattern ROOT_CLASS = Pattern.compile("(?s)..c([^\n]++)\n([^\n]++)\n");

  private static final Pattern FORWARD =
      Pattern.compile("(?ms)^ ++def forward\\((.*?)\\)(?: *+-> *+([^:]++))?:$");
  private static final Pattern STRING = Pattern.compile("\"(?:[^\"\\\\]|\\\\.)*+\"");
  private static final Pattern ARGUMENT = Pattern.compile("(?U),\\s*+(\\w++) *+:");
  private static final Pattern DICTIONARY =
      Pattern.compile("[^,]++,[^:]++: *+Dict\\[str, *+Tensor]");
  private static final Pattern FIELD = Pattern.compile("(?mU)^ ++(\\w++) *+: *+(.++)");

  /** Reads a TorchScript file. Blocks. */
  public static TorchSignature read(Path file) throws IOException {
    try (ZipFile archive = new ZipFile(file.toFile())) {
      Matcher root = ROOT_CLASS.matcher(text(archive, "data.pkl"));
      if (!root.lookingAt()) {
        return UNNAMED;
      }
      Matcher forward = FORWARD.matcher(classSource(archive, root.group(1) + "." + root.group(2)));
      if (!forward.find()) {
        return UNNAMED;
      }
      String result = forward.group(2);
      return new TorchSignature(
          names(ARGUMENT, STRING.matcher(forward.group(1)).replaceAll("")),
          result == null ? List.of() : tensorFields(classSource(archive, result)),
          DICTIONARY.matcher(forward.group(1)).lookingAt());
    }
  }

  private static List<String> tensorFields(String source) {
    boolean flat =
        FIELD
            .matcher(source)
            .results()
            .allMatch(field -> field.group(2).matches("Tensor|Optional\\[Tensor]"));
    return flat ? names(FIELD, source) : List.of();
  }

  private static List<String> names(Pattern pattern, String source) {
    return pattern.matcher(source).results().map(found -> found.group(1)).toList();
  }

  /** Returns the body of a class such as {@code __torch__.nets.Net}, or "" if there is none. */
  private static String classSource(ZipFile archive, String qualifiedName) throws IOException {
    int dot = qualifiedName.lastIndexOf('.');
    if (dot < 0) {
      return "";
    }
    String heading = "class " + qualifiedName.substring(dot + 1) + "(";
    return text(archive, "code/" + qualifiedName.substring(0, dot).replace('.', '/') + ".py")
        .lines()
        .dropWhile(line -> !line.startsWith(heading))
        .skip(1)
        .takeWhile(line -> line.isEmpty() || line.startsWith(" "))
        .collect(Collectors.joining("\n"));
  }

  /** Returns the beginning of an entry in the archive's one folder, or "" if there is none. */
  private static String text(ZipFile archive, String path) throws IOException {
    String any = archive.stream().findFirst().map(ZipEntry::getName).orElse("");
    ZipEntry entry = archive.getEntry(any.substring(0, any.indexOf('/') + 1) + path);
    if (entry == null) {
      return "";
    }
    try (InputStream in = archive.getInputStream(entry)) {
      return new String(in.readNBytes(MAX_ENTRY_BYTES), StandardCharsets.UTF_8);
    }
  }

  /** Returns the declared inputs whose names are not among the arguments. */
  public List<String> unknownInputs(List<TensorSpec> inputs) {
    return inputs.stream()
        .map(TensorSpec::name)
        .filter(name -> !takesDictionary && indexOf(name, arguments) < 0)
        .toList();
  }

  /** Returns each input's position among the arguments; see {@link #bind}. */
  int[] bindInputs(List<TensorSpec> inputs) throws InferenceException {
    return bind("input", inputs, takesDictionary ? List.of() : arguments);
  }

  /** Returns each output's position in the result; see {@link #bind}. */
  int[] bindOutputs(List<TensorSpec> outputs) throws InferenceException {
    return bind("output", outputs, results);
  }

  /**
   * Binds by name if the declared names are the file's first names in any order. Otherwise binds by
   * position, and fails with {@code UNLOADABLE} if the file has one of the names at another place.
   * Names that only count, such as {@code x1, x2} for {@code x0, x1}, contradict nothing.
   */
  private static int[] bind(String what, List<TensorSpec> declared, List<String> names)
      throws InferenceException {
    int count = declared.size();
    int[] byName = declared.stream().mapToInt(spec -> indexOf(spec.name(), names)).toArray();
    if (IntStream.of(byName).filter(at -> at >= 0 && at < count).distinct().count() == count) {
      return byName;
    }
    boolean renumbered =
        countsUp(declared.stream().map(TensorSpec::name).toList()) && countsUp(names);
    for (int i = 0; i < count; i++) {
      if (!renumbered && byName[i] >= 0 && byName[i] != i) {
        throw new InferenceException(
            Code.UNLOADABLE,
            "%s '%s' is declared as number %d, but is number %d of the file's %s; push the model with these names in --%s, and skip none"
                .formatted(what, declared.get(i).name(), i + 1, byName[i] + 1, names, what));
      }
    }
    return IntStream.range(0, count).toArray();
  }

  /** True for {@code x0, x1}, for {@code x1, x2}, and for TorchScript's own {@code x, x0}. */
  private static boolean countsUp(List<String> names) {
    if (names.size() < 2) {
      return false;
    }
    String stem = names.get(0).replaceFirst("[01]$", "");
    String number = names.get(0).substring(stem.length());
    int first = number.isEmpty() ? -1 : Integer.parseInt(number);
    return IntStream.range(1, names.size()).allMatch(i -> names.get(i).equals(stem + (first + i)));
  }

  /** Ignores case unless a name matches exactly. Returns -1 if none matches. */
  private static int indexOf(String name, List<String> names) {
    return names.contains(name)
        ? names.indexOf(name)
        : IntStream.range(0, names.size())
            .filter(i -> names.get(i).equalsIgnoreCase(name))
            .findFirst()
            .orElse(-1);
  }
}
