// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import static io.rhizome.node.executor.backend.OnnxRewrite.child;
import static io.rhizome.node.executor.backend.OnnxRewrite.message;
import static io.rhizome.node.executor.backend.OnnxRewrite.number;
import static io.rhizome.node.executor.backend.OnnxRewrite.text;

import io.rhizome.node.executor.backend.OnnxRewrite.Field;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Adds the check for tied neighbours to a converted model that lacks it, as those of releases 0.5
 * and 0.6 do. The check is that of {@code formulas.py}, and fails in the same way. A graph does not
 * tell how scikit-learn searched, so the margins are those of its default, {@code
 * algorithm="auto"}.
 *
 * <p>The field numbers are those of {@code onnx.proto}. Not thread-safe.
 */
final class OnnxTies {
  private static final int MODEL_PRODUCER = 2;
  private static final int NODE_INPUT = 1;
  private static final int NODE_OUTPUT = 2;
  private static final int ATTRIBUTE_FLOAT = 2;
  private static final int ATTRIBUTE_INT = 3;
  private static final int ATTRIBUTE_INTS = 8;
  private static final int ATTRIBUTE_STRINGS = 9;

  // The codes of attributes' types.
  private static final int FLOAT = 1;
  private static final int INT = 2;
  private static final int INTS = 7;
  private static final int STRINGS = 8;

  // The codes of tensors' types.
  private static final int INT64 = 7;
  private static final int STRING = 8;
  private static final int DOUBLE = 11;

  /** The relative error of a sum of some hundred terms in 64 bits. */
  private static final float ERROR_64 = 1e-13f;

  /** The same in 32 bits. */
  private static final float ERROR_32 = 2e-6f;

  /** The relative error of a difference of two inputs that were rounded to 32 bits. */
  private static final float INPUT_ERROR_32 = 5e-7f;

  /** scikit-learn searches a tree only if the points have at most this many columns. */
  private static final int MAX_TREE_COLUMNS = 15;

  // The positions of nodes in the Euclidean search of release 0.6, from its first TopK.
  private static final int TO_POINTS = 3;
  private static final int TO_NEAREST = 8;
  private static final int TO_TARGETS = 10;

  /** The operators between skl2onnx's distances and its TopK. */
  private static final Set<String> DISTANCE_STEPS =
      Set.of("Transpose", "Sqrt", "Pow", "Mul", "Neg", "Sub", "Div");

  private record Node(
      String operator, List<String> inputs, List<String> outputs, ByteBuffer content) {}

  private final List<Node> nodes = new ArrayList<>();
  private final Map<String, Node> producers = new HashMap<>();
  private final List<ByteBuffer> added = new ArrayList<>();

  private OnnxTies(ByteBuffer graph) {
    for (Field field : OnnxRewrite.fields(graph)) {
      if (field.number() == OnnxRewrite.GRAPH_NODE) {
        Node node =
            new Node(
                texts(field.content(), OnnxRewrite.NODE_OPERATOR).get(0),
                texts(field.content(), NODE_INPUT),
                texts(field.content(), NODE_OUTPUT),
                field.content());
        nodes.add(node);
        node.outputs().forEach(output -> producers.put(output, node));
      }
    }
  }

  /** Returns whether a file that the runtime has parsed needs {@link #checksFor}. Blocks. */
  static boolean areUnchecked(Path file) {
    try (MappedFile model = MappedFile.open(file)) {
      return !checksFor(model.bytes()).isEmpty();
    } catch (IOException e) {
      // The copy then reports the fault.
      return true;
    } catch (RuntimeException e) {
      // The runtime reads more forms than this class, such as its own format.
      return false;
    }
  }

  /** Returns the fields to add to a model's graph. Other files than conversions get none. */
  static List<ByteBuffer> checksFor(ByteBuffer model) {
    if (!texts(model, MODEL_PRODUCER).equals(List.of("rhizome"))) {
      return List.of();
    }
    OnnxTies graph = new OnnxTies(child(model, OnnxRewrite.MODEL_GRAPH));
    for (int at = 0; at + 1 < graph.nodes.size(); at++) {
      if (graph.nodes.get(at).operator().equals("TopK")) {
        if (graph.nodes.get(at + 1).operator().equals("TopK")
            && graph.nodes.get(at).outputs().contains(graph.nodes.get(at + 1).inputs().get(0))) {
          graph.checkOwnSearch(at);
        } else {
          graph.checkSearchOfSkl2onnx(at);
        }
      }
    }
    return graph.added;
  }

  /** Checks the search that release 0.6 wrote for Euclidean distances, in 64 bits. */
  private void checkOwnSearch(int at) {
    String squares = nodes.get(at).inputs().get(0);
    String squaresFromCentre = inputOf(squares, 1);
    String rows = inputOf(inputOf(squaresFromCentre, 0), 0);
    Node nearest = nodes.get(at + TO_NEAREST);
    Search search = new Search(squares, nearest.inputs().get(1));
    // The brute search subtracts squares of the numbers themselves, and a tree does not.
    String isBrute = searchesByBruteForce(nodes.get(at + TO_POINTS).inputs().get(0), search.count);
    String ofSearch =
        apply(
            "Add",
            apply("Mul", doubles(isBrute), sum(apply("Mul", rows, rows))),
            search.scaleOfSquares(rows));
    String size = apply("Add", squaresFromCentre, ofSearch);
    String margin = times(apply("Add", size, search.last), ERROR_64);
    // The values of the steps that skl2onnx has translated in 32 bits have this prefix.
    boolean rounds =
        nodes.subList(0, at).stream().anyMatch(node -> node.outputs().get(0).startsWith("/part"));
    boolean weighs = nodes.get(at + TO_TARGETS + 1).operator().equals("GatherElements");
    search.check(
        rounds ? apply("Add", margin, search.errorIn32Bits(rows, true)) : margin,
        codes(nodes.get(at + TO_TARGETS).inputs().get(0), 0),
        weighs ? nearest : null);
    if (weighs) {
      checkClassWeights(at, rounds ? ERROR_32 : ERROR_64);
    }
  }

  /** Repeats the choice of scikit-learn: for many columns, or for half of all points. */
  private String searchesByBruteForce(String points, String count) {
    String shape = apply("Shape", points);
    String half = apply("Div", apply("Gather", shape, index(0)), index(2));
    return apply(
        "Or",
        apply("Greater", apply("Gather", shape, index(1)), index(MAX_TREE_COLUMNS)),
        apply("Not", apply("Less", count, half)));
  }

  /** Checks a TopK of distances, which a Scan computes, or for the cosine a MatMul. */
  private void checkSearchOfSkl2onnx(int at) {
    Node topK = nodes.get(at);
    Node source = computedInputOf(topK);
    boolean hasRoot = false;
    while (source != null && DISTANCE_STEPS.contains(source.operator())) {
      hasRoot |= source.operator().equals("Sqrt");
      source = computedInputOf(source);
    }
    if (source == null || !Set.of("Scan", "MatMul").contains(source.operator())) {
      return;
    }
    // Some releases of skl2onnx negate the distances.
    Search search = new Search(apply("Abs", doubles(topK.inputs().get(0))), topK.inputs().get(1));
    boolean areSquares = !hasRoot && latin1(source.content()).contains("ReduceSumSquare");
    String margin =
        source.operator().equals("Scan")
            ? search.errorIn32Bits(doubles(source.inputs().get(0)), areSquares)
            : real(ERROR_32);
    search.check(
        margin,
        readerOf(topK.outputs().get(1), "Flatten")
            .flatMap(flat -> readerOf(flat.outputs().get(0), "ArrayFeatureExtractor"))
            .map(targets -> codes(targets.inputs().get(0), -1))
            .orElse(null),
        null);
    if (nodes.stream().anyMatch(node -> node.inputs().contains(topK.outputs().get(0)))) {
      checkClassWeights(at, ERROR_32);
    }
  }

  /** The distances of all points, [rows, points], and the last neighbour of each row. */
  private final class Search {
    private final String distances;
    private final String count;
    private final String last;
    private final String lastPlace;

    Search(String distances, String count) {
      this.distances = distances;
      this.count = count;
      List<String> nearest = add("TopK", 2, List.of(distances, count), whole("largest", 0));
      last = apply("Gather", whole("axis", 1), nearest.get(0), index(-1));
      lastPlace = apply("Gather", whole("axis", 1), nearest.get(1), index(-1));
    }

    /** Returns the factor by which a relative error of the inputs moves a squared distance. */
    String scaleOfSquares(String rows) {
      return times(apply("Mul", sum(apply("Abs", rows)), apply("Sqrt", apply("Abs", last))), 2);
    }

    String errorIn32Bits(String rows, boolean areSquares) {
      String scale = areSquares ? scaleOfSquares(rows) : sum(apply("Abs", rows));
      return apply("Add", times(scale, INPUT_ERROR_32), times(last, ERROR_32));
    }

    /**
     * Refuses a row if points with unequal targets compete for the last place. An overflow gives
     * NaN, which counts as a tie.
     *
     * @param codes the number of each point's target; null if each tie matters
     * @param weighing the TopK whose distances weigh the neighbours; null if a twin excuses no tie
     */
    void check(String margin, @Nullable String codes, @Nullable Node weighing) {
      String gaps = apply("Sub", distances, last);
      String inReach = apply("Not", apply("Greater", gaps, margin));
      String areTied = apply("Greater", sum(doubles(inReach)), doubles(count));
      if (codes != null) {
        String areApart = apply("Greater", apply("Abs", gaps), margin);
        String areAlike = apply("Equal", codes, apply("Gather", codes, lastPlace));
        String rivals = sum(doubles(apply("Not", apply("Or", areApart, areAlike))));
        areTied = apply("And", areTied, apply("Greater", rivals, real(0)));
      }
      if (weighing != null) {
        // A point at no distance outweighs all others, so their tie decides nothing.
        String first = apply("Gather", whole("axis", 1), weighing.outputs().get(0), index(0));
        String hasTwin = apply("Not", apply("Greater", first, real(0)));
        String isOutweighed = apply("And", hasTwin, apply("Greater", last, margin));
        areTied = apply("And", areTied, apply("Not", isOutweighed));
      }
      refuse(areTied);
    }
  }

  /** Refuses a row whose two best classes weigh the same, since the order of additions decides. */
  private void checkClassWeights(int search, float error) {
    Set<String> derived = new HashSet<>(nodes.get(search).outputs());
    for (Node node : nodes.subList(search, nodes.size())) {
      if (node.inputs().stream().anyMatch(derived::contains)) {
        if (node.operator().equals("ArgMax")) {
          String weights = doubles(node.inputs().get(0));
          String best = add("TopK", 2, List.of(weights, index(1)), List.of()).get(0);
          String areBest = apply("Less", apply("Sub", best, weights), times(best, 10 * error));
          refuse(apply("Greater", sum(doubles(areBest)), real(1)));
          return;
        }
        derived.addAll(node.outputs());
      }
    }
  }

  /** Fails at a tied row, as {@link OnnxErrors} expects. An output keeps the nodes in the graph. */
  private void refuse(String areTied) {
    String tied = apply("Cast", whole("to", INT64), areTied);
    String ones = apply("Add", apply("Mul", tied, index(0)), index(1));
    String numbers = apply("Mul", apply("CumSum", ones, index(0)), tied);
    String oneText =
        apply("Constant", attribute("value_strings", STRINGS, text(ATTRIBUTE_STRINGS, "0")));
    List<ByteBuffer> output = text(OnnxRewrite.NAME, apply("Gather", oneText, numbers));
    List<ByteBuffer> type = List.of(number(OnnxRewrite.ELEMENT_TYPE, STRING));
    output.addAll(message(OnnxRewrite.VALUE_TYPE, message(OnnxRewrite.TYPE_TENSOR, type)));
    added.addAll(message(OnnxRewrite.GRAPH_OUTPUT, output));
  }

  /** Numbers the distinct targets along the axis of the points. */
  private String codes(String targets, int axis) {
    return add("Unique", 3, List.of(doubles(targets)), whole("axis", axis)).get(2);
  }

  private String inputOf(String value, int position) {
    return Optional.ofNullable(producers.get(value)).orElseThrow().inputs().get(position);
  }

  private @Nullable Node computedInputOf(Node node) {
    return node.inputs().stream()
        .filter(producers::containsKey)
        .findFirst()
        .map(producers::get)
        .orElse(null);
  }

  private Optional<Node> readerOf(String value, String operator) {
    return nodes.stream()
        .filter(node -> node.operator().equals(operator) && node.inputs().contains(value))
        .findFirst();
  }

  private String sum(String rows) {
    return apply("ReduceSum", rows, index(1));
  }

  private String times(String value, float factor) {
    return apply("Mul", value, real(factor));
  }

  private String doubles(String value) {
    return apply("Cast", whole("to", DOUBLE), value);
  }

  private String real(float value) {
    ByteBuffer field = ByteBuffer.allocate(1 + Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    field.put((byte) (ATTRIBUTE_FLOAT << 3 | OnnxRewrite.FIXED32)).putFloat(value).flip();
    return doubles(apply("Constant", attribute("value_float", FLOAT, List.of(field))));
  }

  private String index(long value) {
    return apply("Constant", attribute("value_ints", INTS, List.of(number(ATTRIBUTE_INTS, value))));
  }

  private static List<ByteBuffer> whole(String name, long value) {
    return attribute(name, INT, List.of(number(ATTRIBUTE_INT, value)));
  }

  private static List<ByteBuffer> attribute(String name, int type, List<ByteBuffer> value) {
    List<ByteBuffer> pieces = text(OnnxRewrite.NAME, name);
    pieces.addAll(value);
    pieces.add(number(OnnxRewrite.ATTRIBUTE_TYPE, type));
    return message(OnnxRewrite.NODE_ATTRIBUTE, pieces);
  }

  private String apply(String operator, String... inputs) {
    return apply(operator, List.of(), inputs);
  }

  private String apply(String operator, List<ByteBuffer> attribute, String... inputs) {
    return add(operator, 1, List.of(inputs), attribute).get(0);
  }

  /** Adds a node, and returns the names of its outputs. */
  private List<String> add(
      String operator, int outputCount, List<String> inputs, List<ByteBuffer> attribute) {
    // The zeros keep the name apart from those of formulas.py.
    String name = "/refuse_tie00" + added.size();
    List<String> outputs =
        Stream.of("/a", "/b", "/c").limit(outputCount).map(suffix -> name + suffix).toList();
    List<ByteBuffer> pieces = new ArrayList<>(attribute);
    inputs.forEach(input -> pieces.addAll(text(NODE_INPUT, input)));
    outputs.forEach(output -> pieces.addAll(text(NODE_OUTPUT, output)));
    pieces.addAll(text(OnnxRewrite.NODE_NAME, name));
    pieces.addAll(text(OnnxRewrite.NODE_OPERATOR, operator));
    added.addAll(message(OnnxRewrite.GRAPH_NODE, pieces));
    return outputs;
  }

  private static List<String> texts(ByteBuffer message, int number) {
    return OnnxRewrite.fields(message).stream()
        .filter(field -> field.number() == number)
        .map(field -> StandardCharsets.UTF_8.decode(field.content()).toString())
        .toList();
  }

  private static String latin1(ByteBuffer bytes) {
    return StandardCharsets.ISO_8859_1.decode(bytes.duplicate()).toString();
  }
}
