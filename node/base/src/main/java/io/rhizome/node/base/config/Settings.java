// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.config;

import io.rhizome.gossip.Endpoint;
import io.rhizome.node.executor.devices.DeviceChoice;
import io.rhizome.text.Durations;
import io.rhizome.text.Printable;
import io.rhizome.text.Suggestions;
import io.rhizome.text.Urls;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Values by dotted key from a file, the environment and flags, in increasing precedence. Reading a
 * key marks it as known; {@link #finish} reports the others. An invalid value is recorded as a
 * problem and replaced by its default, so one pass finds all problems.
 */
final class Settings {
  /** A stored file or service may still have these keys, which have no effect. */
  private static final List<String> RETIRED_KEYS = List.of("mesh.cell", "log.slowRequests");

  private static final String PREFIX = "RHIZOME_";

  /** Variables that share the prefix but belong to the launcher, logging or CLI commands. */
  private static final List<String> OTHERS =
      List.of(
          "RHIZOME_API_KEY",
          "RHIZOME_CA",
          "RHIZOME_HEAP",
          "RHIZOME_INSTALLATION",
          "RHIZOME_JAVA_OPTS",
          "RHIZOME_LOADER",
          "RHIZOME_LOG",
          "RHIZOME_NODE",
          "RHIZOME_OPERATOR_KEY",
          "RHIZOME_RELEASE");

  private static final Duration LONGEST = Duration.ofHours(1_000_000);
  private static final Pattern QUANTITY = Pattern.compile("(\\d{1,15})\\s*([A-Za-z]*)");

  private final SortedMap<String, Setting> values;
  private final Map<String, String> environment;
  private final SortedMap<String, String> flags;
  private final SortedSet<String> known = new TreeSet<>();
  private final SortedMap<String, Setting> effective = new TreeMap<>();
  private final List<String> problems = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();

  Settings(
      SortedMap<String, Setting> file,
      Map<String, String> environment,
      SortedMap<String, String> flags) {
    this.values = file;
    this.environment = environment;
    this.flags = flags;
    flags.forEach((key, text) -> values.put(key, Setting.fromFlag(key, text)));
  }

  /** {@code RHIZOME_MESH_PORT} for {@code mesh.port}. */
  static String variable(String key) {
    StringBuilder name = new StringBuilder(PREFIX);
    for (int i = 0; i < key.length(); i++) {
      char c = key.charAt(i);
      if (Character.isUpperCase(c)) {
        name.append('_');
      }
      name.append(c == '.' ? '_' : Character.toUpperCase(c));
    }
    return name.toString();
  }

  /** The Java heap that a node gets in this environment. */
  long heapBytes() {
    return HeapShares.ofNode(environment);
  }

  String text(String key, String absent) {
    return value(key, absent, absent, "one value", text -> text);
  }

  /** Reads a printable name; empty if the key is absent. */
  String name(String key) {
    return value(
        key,
        "",
        "",
        "a name without line ends and other control characters",
        text -> Printable.firstControl(text).isEmpty() ? text : null);
  }

  Path path(String key, String absent, Path base) {
    Path path = base.resolve(text(key, absent)).normalize();
    effective.computeIfPresent(
        key, (k, found) -> new Setting(path.toString(), found.where(), false, found.origin()));
    return path;
  }

  /** A path; null if the key is absent. */
  @Nullable Path optionalPath(String key, Path base) {
    return text(key, "").isEmpty() ? null : path(key, "", base);
  }

  int number(String key, int absent, int least, int most, String expected) {
    return value(
        key,
        absent,
        Integer.toString(absent),
        expected,
        text -> {
          try {
            int number = Integer.parseInt(text);
            return number >= least && number <= most ? number : null;
          } catch (NumberFormatException e) {
            return null;
          }
        });
  }

  boolean flag(String key, boolean absent) {
    return value(
        key,
        absent,
        Boolean.toString(absent),
        "true or false",
        text ->
            switch (text.toLowerCase(Locale.ROOT)) {
              case "true" -> true;
              case "false" -> false;
              default -> null;
            });
  }

  /** Returns whether a flag is set to true. Leaves its default and its check to {@link #flag}. */
  boolean isTrue(String key) {
    Setting setting = find(key);
    return setting != null && setting.text().equalsIgnoreCase("true");
  }

  int port(String key, int absent) {
    return number(key, absent, 0, 65535, "a port from 0 (any free one) to 65535");
  }

  Duration duration(String key, Duration absent) {
    return value(
        key,
        absent,
        absent.toMillis() % 1000 == 0 ? absent.toSeconds() + "s" : absent.toMillis() + "ms",
        "a duration such as 500ms, 30s, 5m or 1h",
        Settings::parseDuration);
  }

  private static @Nullable Duration parseDuration(String text) {
    return Durations.parse(text).filter(any -> any.compareTo(LONGEST) <= 0).orElse(null);
  }

  int bytes(String key, int absent) {
    return value(
        key,
        absent,
        absent % (1 << 20) == 0 ? (absent >> 20) + "MiB" : Integer.toString(absent),
        "a size below 2GiB such as 64MiB, 512KiB or a number of bytes",
        text -> {
          Long bytes = parseBytes(text);
          return bytes == null || bytes == 0 || bytes > Integer.MAX_VALUE
              ? null
              : Integer.valueOf(bytes.intValue());
        });
  }

  long size(String key, long absent) {
    return value(
        key,
        absent,
        (absent >> 20) + "MiB",
        "a size such as 4GiB, 512MiB or a number of bytes",
        text -> {
          Long bytes = parseBytes(text);
          return bytes == null || bytes == 0 ? null : bytes;
        });
  }

  /** Reads bytes per second; the default, 0, means no limit. */
  long rate(String key) {
    return value(
        key,
        0L,
        "0",
        "bytes a second such as 20MiB or 512KiB, or 0 for no cap",
        Settings::parseBytes);
  }

  private static @Nullable Long parseBytes(String text) {
    Matcher quantity = QUANTITY.matcher(text);
    if (!quantity.matches()) {
      return null;
    }
    int shift =
        switch (quantity.group(2).toLowerCase(Locale.ROOT)) {
          case "", "b" -> 0;
          case "kib" -> 10;
          case "mib" -> 20;
          case "gib" -> 30;
          default -> -1;
        };
    long amount = Long.parseLong(quantity.group(1));
    return shift >= 0 && amount <= Long.MAX_VALUE >> shift ? amount << shift : null;
  }

  /** Reads one of the choices. The first is the default, which {@code retired} values mean too. */
  String choice(String key, List<String> choices, String... retired) {
    return value(
        key,
        choices.get(0),
        choices.get(0),
        "one of " + String.join(", ", choices),
        text ->
            choices.contains(text)
                ? text
                : List.of(retired).contains(text) ? choices.get(0) : null);
  }

  /** A device for models; {@code auto} if the key is absent. */
  DeviceChoice device(String key) {
    return value(
        key,
        DeviceChoice.AUTO,
        DeviceChoice.AUTO.toString(),
        "auto, cpu or a GPU such as gpu:0",
        text -> {
          try {
            return DeviceChoice.parse(text);
          } catch (IllegalArgumentException e) {
            return null;
          }
        });
  }

  /** Reads an http or https URL; empty if the key is absent. */
  String url(String key) {
    return value(key, "", "", "a URL such as http://collector:4318", Settings::parseUrl);
  }

  static @Nullable String parseUrl(String text) {
    try {
      URI url = new URI(text);
      boolean http = "http".equals(url.getScheme()) || "https".equals(url.getScheme());
      return http && Urls.authority(url).isPresent() ? text : null;
    } catch (URISyntaxException e) {
      return null;
    }
  }

  /** Returns a host and port, or null if the key is absent. */
  @Nullable Endpoint endpoint(String key) {
    String text = value(key, "", "", "HOST:PORT, such as 127.0.0.1:8125", Settings::checkEndpoint);
    return text.isEmpty() ? null : Endpoint.parse(text);
  }

  private static @Nullable String checkEndpoint(String text) {
    try {
      return Endpoint.parse(text).toString();
    } catch (IllegalArgumentException e) {
      return null; // The caller names the key and the expected form.
    }
  }

  List<Endpoint> endpoints(String key) {
    List<Endpoint> endpoints = new ArrayList<>();
    Setting setting = find(key);
    effective.put(key, setting == null ? Setting.absent("") : setting);
    if (setting == null) {
      return endpoints;
    }
    for (String item : setting.text().split(",", -1)) {
      try {
        endpoints.add(Endpoint.parse(item.trim()));
      } catch (IllegalArgumentException e) {
        problem(setting, "'" + key + "' must be a list of host:port: " + e.getMessage());
      }
    }
    return endpoints;
  }

  List<EngineEntry> engines(String key) {
    String expected = "a list of URLs of engines such as http://127.0.0.1:11434";
    List<EngineEntry> entries = new ArrayList<>();
    List<String> texts = texts(key, any -> true, expected);
    for (String text : texts) {
      try {
        entries.add(EngineEntry.parse(text));
      } catch (IllegalArgumentException e) {
        // A comma or a space in a password splits it, and the message may quote a part.
        String why =
            String.join(",", texts).matches(".*://[^/:]*:[^=]*@.*")
                ? "percent-encode special characters in a password"
                : e.getMessage();
        problem(key, "'" + key + "' must be " + expected + ": " + why);
      }
    }
    return entries;
  }

  /** Reads a list of strings and validates each entry. */
  List<String> texts(String key, Predicate<String> each, String expected) {
    Setting setting = find(key);
    effective.put(key, setting == null ? Setting.absent("") : setting);
    if (setting == null) {
      return List.of();
    }
    List<String> texts = List.of(setting.text().split(",", -1)).stream().map(String::trim).toList();
    for (String text : texts) {
      if (!each.test(text)) {
        problem(setting, "'" + key + "' must be " + expected + ", not '" + text + "'");
      }
    }
    return texts;
  }

  /** Parses a key's value. Returns the default if the value is absent or invalid. */
  private <T> T value(
      String key,
      T absent,
      String absentText,
      String expected,
      Function<String, @Nullable T> parse) {
    Setting setting = find(key);
    effective.put(key, setting == null ? Setting.absent(absentText) : setting);
    if (setting == null) {
      return absent;
    }
    T parsed = setting.list() ? null : parse.apply(setting.text());
    if (parsed == null) {
      String found = setting.list() ? "a list" : "'" + setting.text() + "'";
      problem(setting, "'" + key + "' must be " + expected + ", not " + found);
      return absent;
    }
    return parsed;
  }

  /** Reads all keys with a prefix, which must end with a dot. */
  SortedMap<String, Setting> below(String prefix) {
    SortedMap<String, Setting> found = new TreeMap<>();
    values.forEach((key, setting) -> {
      if (key.startsWith(prefix)) {
        known.add(key);
        effective.put(key, setting);
        found.put(key.substring(prefix.length()), setting);
      }
    });
    String variables = variable(prefix);
    environment.forEach((name, text) -> {
      String key = name.substring(Math.min(variables.length(), name.length()));
      if (name.startsWith(variables) && !flags.containsKey(prefix + key)) {
        Setting setting = Setting.fromEnvironment(name, text);
        effective.put(prefix + key.toLowerCase(Locale.ROOT), setting);
        found.put(key.toLowerCase(Locale.ROOT), setting);
      }
    });
    return found;
  }

  /** Records a problem, prefixed with the value's location. */
  void problem(Setting setting, String message) {
    problems.add(setting.where() + Urls.withoutLogins(message));
  }

  /** Records a problem with a key's effective value. */
  void problem(String key, String message) {
    problem(effective.getOrDefault(key, Setting.absent("")), message);
  }

  /** Adds a warning about the value of a key, once. */
  void warning(String key, String text) {
    String warning = effective.getOrDefault(key, Setting.absent("")).where() + text;
    if (!warnings.contains(warning)) {
      warnings.add(warning);
    }
  }

  /** Returns warnings about suspicious values and probably misspelt variables. */
  List<String> warnings() {
    List<String> all = new ArrayList<>(warnings);
    all.addAll(strayVariables());
    return all;
  }

  /** Reports keys that were never read as unknown. */
  void finish() {
    for (Map.Entry<String, Setting> entry : values.entrySet()) {
      String key = entry.getKey();
      if (known.contains(key) || RETIRED_KEYS.contains(key)) {
        continue;
      }
      List<String> nested = known.stream().filter(k -> k.startsWith(key + ".")).toList();
      boolean section = !nested.isEmpty() || key.equals("labels");
      if (section && entry.getValue().text().isEmpty()) {
        continue;
      }
      problem(
          entry.getValue(),
          section
              ? "'" + key + "' has keys of its own: " + String.join(", ", nested)
              : "unknown key '"
                  + key
                  + "'"
                  + Suggestions.of(key, known)
                      .map(near -> "; did you mean '" + near + "'?")
                      .orElse("; remove it, or run the newer release that knows it"));
    }
  }

  /** Returns the problems so far, each with its location. */
  List<String> problems() {
    return problems;
  }

  /** The value of every key that was asked for. */
  SortedMap<String, Setting> effective() {
    return effective;
  }

  /** Returns warnings for unknown variables that resemble a setting. */
  private List<String> strayVariables() {
    SortedSet<String> names = new TreeSet<>();
    known.forEach(key -> names.add(variable(key)));
    List<String> stray = new ArrayList<>();
    for (String name : new TreeSet<>(environment.keySet())) {
      boolean ours = name.startsWith(PREFIX) && !names.contains(name) && !OTHERS.contains(name);
      if (ours && !name.startsWith(variable("labels."))) {
        Suggestions.of(name.substring(PREFIX.length()), suffixes(names))
            .ifPresent(near ->
                stray.add(name + ": unknown setting; did you mean '" + PREFIX + near + "'?"));
      }
    }
    return stray;
  }

  private static List<String> suffixes(SortedSet<String> names) {
    return names.stream().map(name -> name.substring(PREFIX.length())).toList();
  }

  private @Nullable Setting find(String key) {
    known.add(key);
    Setting setting = values.get(key);
    String name = variable(key);
    String fromEnvironment = OTHERS.contains(name) ? null : environment.get(name);
    if (fromEnvironment != null && !flags.containsKey(key)) {
      setting = Setting.fromEnvironment(name, fromEnvironment);
    }
    return setting == null || setting.text().isEmpty() ? null : setting;
  }
}
