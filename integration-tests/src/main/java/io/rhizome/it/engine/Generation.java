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

/** An answer on its way: a sequence of the batch, and the connection that waits for it. */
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
      Channel channel, JsonNode request, boolean stream, AnswerFormat format, int tokenChars) {
    this.channel = channel;
    this.stream = stream;
    this.format = format;
    this.answer = MockAnswer.to(request, tokenChars);
    this.prompt = prompt(request);
  }

  private static String prompt(JsonNode request) {
    StringBuilder text = new StringBuilder(request.path("prompt").asText());
    for (JsonNode message : request.path("messages")) {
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
    return Math.max(1, prompt.length() / PrefixCache.CHARS_PER_TOKEN);
  }

  int totalTokens() {
    return promptTokens() + answer.tokens();
  }

  /** Notes how many tokens of the prompt are cached, when the sequence joins the batch. */
  void admit(int cached) {
    cachedTokens = cached;
  }

  /** Sends the head of a stream, unless that was done. */
  void sendHead() {
    if (stream && !headSent) {
      HttpResponse head = new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK);
      head.headers().set(HttpHeaderNames.CONTENT_TYPE, format.streamType());
      HttpUtil.setTransferEncodingChunked(head, true);
      write(head);
      headSent = true;
    }
  }

  /** Returns whether the client has read enough of what was sent to get more. */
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
    var unused = channel.writeAndFlush(part);
  }

  private ByteBuf bytes(String text) {
    return ByteBufUtil.writeUtf8(channel.alloc(), text);
  }
}
