// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.input;

import io.rhizome.simulator.data.LatencyMatrix;
import io.rhizome.simulator.data.Position;
import io.rhizome.simulator.graph.Graph;
import io.rhizome.simulator.graph.Link;
import io.rhizome.text.Excerpt;
import io.rhizome.text.InputException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;
import org.jspecify.annotations.Nullable;

/**
 * Reads GraphML, as NetworkX and the Internet Topology Zoo write it. Follows no reference to
 * another file.
 */
final class GraphMlFile {
  private static final long MAX_BYTES = 64 << 20;
  private static final List<String> NODE_FIELDS = List.of("label", "latitude", "longitude");

  /** The name of the field for each id of a key, in lower case. */
  private final Map<String, String> fields = new LinkedHashMap<>();

  private final Map<String, String> defaults = new LinkedHashMap<>();
  private final Map<String, Map<String, String>> nodes = new LinkedHashMap<>();
  private final List<Edge> edges = new ArrayList<>();

  private record Edge(int line, String source, String target, Map<String, String> values) {}

  private GraphMlFile() {}

  static Loaded<Graph> read(Path file) throws IOException {
    if (Files.size(file) > MAX_BYTES) {
      throw new InputException(file + ": has more than 64 MiB; save the graph as an edge list");
    }
    XMLInputFactory factory = XMLInputFactory.newDefaultFactory();
    factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
    factory.setProperty(XMLInputFactory.IS_SUPPORTING_EXTERNAL_ENTITIES, false);
    GraphMlFile contents = new GraphMlFile();
    FileSummary summary = new FileSummary(file.toString());
    Graph graph;
    try (InputStream in = Files.newInputStream(file)) {
      contents.parse(factory.createXMLStreamReader(in));
      graph = contents.toGraph(file, summary);
    } catch (XMLStreamException e) {
      throw new InputException(
          "%s: is not valid GraphML (%s); export it again"
              .formatted(file, String.valueOf(e.getMessage()).replace('\n', ' ')),
          e);
    } catch (InputException e) {
      throw e;
    } catch (IllegalArgumentException e) {
      throw new InputException(file + ": " + e.getMessage(), e);
    }
    return GraphFile.describe(file, graph, summary);
  }

  private void parse(XMLStreamReader xml) throws XMLStreamException {
    String declared = "";
    Map<String, String> values = new LinkedHashMap<>();
    while (xml.hasNext()) {
      int event = xml.next();
      if (event == XMLStreamConstants.END_ELEMENT
          && List.of("node", "edge").contains(xml.getLocalName())) {
        values = new LinkedHashMap<>();
      } else if (event == XMLStreamConstants.START_ELEMENT) {
        switch (xml.getLocalName()) {
          case "key" -> {
            declared = attribute(xml, "attr.name").toLowerCase(Locale.ROOT);
            fields.put(attribute(xml, "id"), declared);
          }
          case "default" -> readValue(xml, declared, defaults);
          case "data" -> readValue(xml, fields.getOrDefault(attribute(xml, "key"), ""), values);
          case "node" -> {
            values = new LinkedHashMap<>();
            nodes.put(attribute(xml, "id"), values);
          }
          case "edge" -> {
            values = new LinkedHashMap<>(defaults);
            edges.add(
                new Edge(
                    xml.getLocation().getLineNumber(),
                    attribute(xml, "source"),
                    attribute(xml, "target"),
                    values));
          }
          default -> {}
        }
      }
    }
  }

  private static void readValue(XMLStreamReader xml, String field, Map<String, String> values)
      throws XMLStreamException {
    if (isUsed(field)) {
      values.put(field, xml.getElementText().strip());
    }
  }

  private static boolean isUsed(String field) {
    return NODE_FIELDS.contains(field) || LinkFields.isKnown(field);
  }

  private static String attribute(XMLStreamReader xml, String name) {
    return Objects.requireNonNullElse(xml.getAttributeValue(null, name), "");
  }

  private Graph toGraph(Path file, FileSummary summary) {
    boolean labelled =
        nodes.values().stream()
                .map(node -> LatencyMatrix.key(node.getOrDefault("label", "")))
                .filter(label -> !label.isEmpty())
                .distinct()
                .count()
            == nodes.size();
    UnaryOperator<String> name = id -> labelled ? node(id).getOrDefault("label", id) : id;
    DistinctLinks builder = new DistinctLinks(/* allowsParallel= */ true);
    nodes.keySet().forEach(id -> builder.addSite(name.apply(id)));
    for (Edge edge : edges) {
      try {
        builder.add(
            edge.line(),
            name.apply(edge.source()),
            name.apply(edge.target()),
            0,
            Link.FOR_EVER,
            quality(edge));
      } catch (IllegalArgumentException e) {
        throw new InputException("%s:%d: %s".formatted(file, edge.line(), e.getMessage()), e);
      }
    }
    Graph graph = builder.build(summary);
    summary.addRows(edges.size());
    summary.addFact(labelled ? "sites named by their labels" : "sites named by their ids");
    summary.addFact(
        graph.links().stream().filter(link -> link.quality().rttNanos() > 0).count()
            + " links have a delay or positions");
    summary.setColumns(
        fields.values().stream().filter(GraphMlFile::isUsed).distinct().toList(),
        fields.values().stream().filter(field -> !isUsed(field)).distinct().toList());
    return graph;
  }

  private Link.Quality quality(Edge edge) {
    Position one = position(node(edge.source()));
    Position other = position(node(edge.target()));
    Link.Quality quality =
        one == null || other == null
            ? Link.Quality.DEFAULT
            : new Link.Quality(Math.round(1e6 * one.roundTripMillis(other)), 0, 0);
    for (String field : edge.values().keySet()) {
      if (LinkFields.isKnown(field)) {
        quality = LinkFields.with(quality, field, number(edge.values(), field));
      }
    }
    return quality;
  }

  private Map<String, String> node(String id) {
    Map<String, String> node = nodes.get(id);
    if (node == null) {
      throw new IllegalArgumentException(
          "an edge names the node %s, which is missing; add it".formatted(Excerpt.of(id)));
    }
    return node;
  }

  private static @Nullable Position position(Map<String, String> node) {
    return node.containsKey("latitude") && node.containsKey("longitude")
        ? new Position(number(node, "latitude"), number(node, "longitude"))
        : null;
  }

  private static double number(Map<String, String> values, String field) {
    String text = values.getOrDefault(field, "");
    try {
      return Double.parseDouble(text);
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException(
          "%s %s is not a number; write it without a unit".formatted(field, Excerpt.of(text)), e);
    }
  }
}
