// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.engine;

import com.fasterxml.jackson.databind.JsonNode;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;

/** A response in progress: one sequence of the batch and the connection of its client. */
final class Generation {
  private final Channel channel;
  private final boolean stream;
  private final AnswerFormat format;
  private final MockAnswer answer;
  private final String prompt;
  private int cachedTokens;
  private int sent;
  private boolean headSent;

  Generation(
      Channel channel,
      JsonNode request,
      boolean stream,
      AnswerFormat format,
      EngineProfile profile) {
    this.channel = channel;
    this.stream = stream;
    this.format = format;
    // vLLM closes the assistant's last message unless it is told otherwise.
    boolean leavesOpen =
        profile.kind() != EngineProfile.Kind.VLLM
            || request.path("continue_final_message").asBoolean();
    JsonNode messages = request.path("messages");
    JsonNode last = messages.path(messages.size() - 1);
    boolean continues = leavesOpen && last.path("role").asText().equals("assistant");
    int given = continues ? last.path("content").asText().strip().split(" +", -1).length : 0;
    this.answer = MockAnswer.to(request, profile.tokenChars(), given);
    this.prompt = prompt(request, messages.size() - (continues ? 1 : 0));
  }

  private static String prompt(JsonNode request, int messages) {
    StringBuilder text = new StringBuilder(request.path("prompt").asText());
    for (int i = 0; i < messages; i++) {
      JsonNode message = request.path("messages").path(i);
      JsonNode content = message.path("content");
      text.append(message.path("role").asText()).append(content.asText());
      content.forEach(part -> text.append(part.path("text").asText()));
    }
    return text.toString();
  }

  String prompt() {
    return prompt;
  }

  int promptTokens() {
    return Math.max(1, prompt.length() / PrefixCache.CHARS_PER_TOKEN) + answer.given();
  }

  int totalTokens() {
    return promptTokens() + answer.tokens();
  }

  /** Records the number of cached prompt tokens when the sequence joins the batch. */
  void admit(int cached) {
    cachedTokens = cached;
  }

  /** Sends the response headers of a stream, at most once. */
  void sendHead() {
    if (stream && !headSent) {
      HttpResponse head = new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK);
      head.headers().set(HttpHeaderNames.CONTENT_TYPE, format.streamType());
      HttpUtil.setTransferEncodingChunked(head, true);
      write(head);
      headSent = true;
    }
  }

  /** Returns true if the connection is writable, that is, the client keeps up with the stream. */
  boolean isReady() {
    return channel.isWritable();
  }

  /** Adds the next token, and returns whether the answer is complete. */
  boolean advance() {
    sendHead();
    if (stream) {
      write(new DefaultHttpContent(bytes(format.event(answer, sent))));
    }
    sent++;
    if (sent < answer.tokens()) {
      return false;
    }
    AnswerFormat.Usage usage = new AnswerFormat.Usage(promptTokens(), cachedTokens, sent);
    if (stream) {
      write(new DefaultLastHttpContent(bytes(format.end(answer, usage))));
    } else {
      Replies.send(channel, 200, format.whole(answer, usage));
    }
    return true;
  }

  private void write(HttpObject part) {
    var _ = channel.writeAndFlush(part);
  }

  private ByteBuf bytes(String text) {
    return ByteBufUtil.writeUtf8(channel.alloc(), text);
  }
}
