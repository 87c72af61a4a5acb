// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.protocol;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import io.rhizome.node.protocol.inference.InferParameter;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferRequestOrBuilder;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The permission to cut a text that is too long for its model, and the mark of what was cut.
 *
 * <p>The mark lists the rows, as in {@code 0,3}, and is absent if nothing was cut. For a detector
 * it lists the images of whose objects only the best are given.
 */
public final class Truncation {
  /** The permission, as a parameter of a request or a manifest, and as a field of a JSON body. */
  public static final String PERMISSION = "truncate";

  /** The request parameter with the most tokens that a ranker reads of each text. */
  public static final String TEXT_TOKENS = "max_tokens_per_doc";

  /**
   * A Route whose name begins so permits cuts for its models and tenants. Voters of release 0.6
   * refuse a new field, but accept such a name, so an operator can give it before an upgrade.
   */
  public static final String ROUTE_PREFIX = "rhizome.truncate.";

  /** The mark as an HTTP header. */
  public static final String HEADER = "rhizome-truncated";

  /** The words of a refusal. A job stores only an error's text, so they identify it there. */
  public static final String REFUSAL = " exceeds the context length of model ";

  private static final String MARK = "rhizome_truncated";
  private static final String LIMIT = "rhizome_token_limit";
  private static final Pattern INDEX = Pattern.compile("\\d{1,9}");

  /** Proxies refuse an answer whose headers exceed 4 KiB. */
  private static final int MAX_HEADER_CHARS = 1_024;

  /** Holds the names and parameters of a usual response. */
  private static final int SCAN_BUFFER_BYTES = 512;

  private Truncation() {}

  /** Permits or forbids cuts for one request, whatever its model permits. */
  public static void permit(ModelInferRequest.Builder request, boolean permitted) {
    request.putParameters(PERMISSION, InferParameter.newBuilder().setBoolParam(permitted).build());
  }

  /** Returns whether a request permits cuts; empty if it leaves that to its model. */
  public static Optional<Boolean> permissionOf(ModelInferRequestOrBuilder request) {
    InferParameter given =
        request.getParametersOrDefault(PERMISSION, InferParameter.getDefaultInstance());
    return given.hasBoolParam() ? Optional.of(given.getBoolParam()) : Optional.empty();
  }

  /** Adds the mark, unless there are no such rows. */
  public static void mark(ModelInferResponse.Builder response, List<Integer> rows) {
    if (!rows.isEmpty()) {
      String indexes = rows.stream().map(String::valueOf).collect(Collectors.joining(","));
      response.putParameters(MARK, InferParameter.newBuilder().setStringParam(indexes).build());
    }
  }

  /** Adds the mark, and the most tokens that the model reads if that is not 0. */
  public static void mark(
      ModelInferResponse.Builder response, List<Integer> rows, long tokenLimit) {
    mark(response, rows);
    if (tokenLimit > 0) {
      response.putParameters(LIMIT, InferParameter.newBuilder().setInt64Param(tokenLimit).build());
    }
  }

  /** Removes the mark and the limit. */
  public static void unmark(ModelInferResponse.Builder response) {
    response.removeParameters(MARK).removeParameters(LIMIT);
  }

  /** Returns the rows that were cut. */
  public static SortedSet<Integer> of(ModelInferResponse response) {
    return response.containsParameters(MARK) ? parse(markOf(response)) : new TreeSet<>();
  }

  /**
   * Returns whether an encoded response surely lacks the mark. Skips its tensors, and then rewinds
   * the stream. Returns false for a stream that cannot be rewound.
   */
  public static boolean isUnmarked(InputStream response) {
    if (!response.markSupported()) {
      return false;
    }
    response.mark(Integer.MAX_VALUE);
    try {
      try {
        return !mentionsMark(CodedInputStream.newInstance(response, SCAN_BUFFER_BYTES));
      } finally {
        response.reset();
      }
    } catch (IOException reportedByTheParser) {
      return false;
    }
  }

  private static boolean mentionsMark(CodedInputStream in) throws IOException {
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (WireFormat.getTagFieldNumber(tag) != ModelInferResponse.PARAMETERS_FIELD_NUMBER) {
        in.skipField(tag);
      } else if (in.readString().contains(MARK)) {
        return true;
      }
    }
    return false;
  }

  /** Tells a user what a marked row has lost. The row is a text or an image, with these names. */
  public static String describe(ModelInferResponse response, String text, String image) {
    return response.getOutputsList().stream()
            .anyMatch(output -> output.getName().equals("detections"))
        ? image + " has more objects than the model lists; these are the best"
        : text + " is too long for the model, which read a part of it";
  }

  /** Returns the rows in a mark. */
  public static SortedSet<Integer> parse(String mark) {
    return INDEX
        .matcher(mark)
        .results()
        .map(index -> Integer.valueOf(index.group()))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Returns the limit that texts were cut at; 0 if none was, or the holder runs release 0.6. */
  public static long tokenLimit(ModelInferResponse response) {
    return response
        .getParametersOrDefault(LIMIT, InferParameter.getDefaultInstance())
        .getInt64Param();
  }

  /**
   * Passes on the header of a marked response. A long list is shortened, and ends in three dots.
   */
  public static void addHeader(ModelInferResponse response, BiConsumer<String, String> headers) {
    String mark = markOf(response);
    if (mark.length() > MAX_HEADER_CHARS) {
      headers.accept(
          HEADER, mark.substring(0, mark.lastIndexOf(',', MAX_HEADER_CHARS) + 1) + "...");
    } else if (!mark.isEmpty()) {
      headers.accept(HEADER, mark);
    }
  }

  private static String markOf(ModelInferResponse response) {
    return response
        .getParametersOrDefault(MARK, InferParameter.getDefaultInstance())
        .getStringParam();
  }
}
