// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import io.rhizome.node.executor.Tensor;
import io.rhizome.store.Datatype;
import io.rhizome.store.TensorSpec;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;

/** The tokens of one text or pair of texts. */
record Tokens(List<Token> all) {
  private static final String IDS = "input_ids";
  private static final String TYPES = "token_type_ids";
  private static final String MASK = "attention_mask";
  private static final String POSITIONS = "position_ids";

  /**
   * What a model expects in its inputs besides the tokens.
   *
   * @param padding the id of the token that pads
   * @param firstPosition the position id of a text's first token
   * @param typed false if all token types are 0
   */
  record Layout(long padding, int firstPosition, boolean typed) {}

  Tokens {
    all = List.copyOf(all);
  }

  int count() {
    return all.size();
  }

  Token get(int token) {
    return all.get(token);
  }

  /** Counts the tokens that do not belong to that text. */
  int countAround(int text) {
    return (int) all.stream().filter(token -> token.text() != text).count();
  }

  /**
   * Drops tokens from one end of the texts, so that {@code limit} remain. Of a pair, the longer
   * text is cut first, and keeps the odd token if both are cut.
   */
  Tokens truncate(int limit, boolean left) {
    if (count() <= limit) {
      return this;
    }
    int[] keep = {count() - countAround(0), count() - countAround(1)};
    int[] have = keep.clone();
    int room = Math.max(0, limit - (count() - keep[0] - keep[1]));
    int shorter = keep[0] > keep[1] ? 1 : 0;
    keep[shorter] = Math.min(keep[shorter], room / 2);
    keep[1 - shorter] = room - keep[shorter];
    int[] skip = {left ? have[0] - keep[0] : 0, left ? have[1] - keep[1] : 0};
    List<Token> kept = new ArrayList<>();
    for (Token token : all) {
      int text = (int) token.text();
      if (text < 0 || (skip[text]-- <= 0 && keep[text]-- > 0)) {
        kept.add(token);
      }
    }
    return new Tokens(kept);
  }

  /** Drops the tokens of a pair's second text beyond the first {@code most}. */
  Tokens limitSecond(int most) {
    int[] left = {most};
    return count() <= most
        ? this
        : new Tokens(all.stream().filter(token -> token.text() != 1 || left[0]-- > 0).toList());
  }

  /**
   * Splits the last text into windows. Each window also contains all other tokens. A window is
   * built when it is read.
   *
   * @param length the maximum tokens per window; must exceed the number of other tokens
   * @param overlap the number of tokens that consecutive windows share
   */
  List<Tokens> windows(int text, int length, int overlap) {
    int first = (int) all.stream().takeWhile(token -> token.text() != text).count();
    int end = first + count() - countAround(text);
    int capacity = length - countAround(text);
    int step = capacity - overlap;
    int windows = 1 + (Math.max(0, end - first - capacity) + step - 1) / step;
    return new AbstractList<>() {
      @Override
      public Tokens get(int index) {
        int from = first + index * step;
        return window(first, from, Math.min(from + capacity, end), end);
      }

      @Override
      public int size() {
        return windows;
      }
    };
  }

  /** Keeps the tokens before {@code first}, in {@code [from, to)}, and from {@code end} on. */
  private Tokens window(int first, int from, int to, int end) {
    List<Token> kept = new ArrayList<>(all.subList(0, first));
    kept.addAll(all.subList(from, to));
    kept.addAll(all.subList(end, count()));
    return new Tokens(kept);
  }

  /** A part of a text, from one code point to another. */
  static String cut(String text, int start, int end) {
    int from = text.offsetByCodePoints(0, start);
    return text.substring(from, text.offsetByCodePoints(from, end - start));
  }

  /** Throws {@link IllegalArgumentException} unless all inputs are token tensors. */
  static void requireInputs(List<TensorSpec> inputs) {
    for (TensorSpec input : inputs) {
      boolean whole = input.datatype() == Datatype.INT64 || input.datatype() == Datatype.INT32;
      if (!List.of(IDS, TYPES, MASK, POSITIONS).contains(input.name())
          || !whole
          || input.shape().size() != 2) {
        throw new IllegalArgumentException("its input " + input + " is not a token tensor");
      }
    }
  }

  /** Returns whether the model can be told which tokens are padding. */
  static boolean hasMask(List<TensorSpec> inputs) {
    return inputs.stream().anyMatch(input -> input.name().equals(MASK));
  }

  /**
   * The model's inputs for a batch: padded to {@code longest} tokens, or to the length that the
   * model declares.
   */
  static List<Tensor> tensors(
      List<Tokens> batch, List<TensorSpec> inputs, int longest, Layout layout) {
    return inputs.stream().map(input -> tensor(batch, input, longest, layout)).toList();
  }

  private static Tensor tensor(List<Tokens> batch, TensorSpec input, int longest, Layout layout) {
    int length = input.shape().get(1) == -1 ? longest : Math.toIntExact(input.shape().get(1));
    int bytes = input.datatype().elementBytes();
    ByteBuffer data =
        ByteBuffer.allocate(Math.multiplyExact(batch.size(), length * bytes))
            .order(ByteOrder.LITTLE_ENDIAN);
    for (Tokens tokens : batch) {
      for (int i = 0; i < length; i++) {
        long value =
            i < tokens.count()
                ? tokens.value(input.name(), i, layout)
                : pad(input, layout.padding());
        if (bytes == Long.BYTES) {
          data.putLong(value);
        } else {
          data.putInt((int) value);
        }
      }
    }
    List<Long> shape = List.of((long) batch.size(), (long) length);
    return new Tensor(input.name(), input.datatype(), shape, data.flip());
  }

  private long value(String input, int token, Layout layout) {
    return switch (input) {
      case IDS -> get(token).id();
      case TYPES -> layout.typed() ? get(token).type() : 0;
      case POSITIONS -> layout.firstPosition() + token;
      default -> 1;
    };
  }

  private static long pad(TensorSpec input, long padding) {
    return input.name().equals(IDS) ? padding : 0;
  }
}
