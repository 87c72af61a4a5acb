// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import com.linecorp.armeria.common.HttpStatus;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.serving.api.openai.TeiResponse;
import io.rhizome.node.serving.response.PieceStream;
import io.rhizome.node.serving.response.Response;
import io.rhizome.node.serving.response.ResponseListener;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Passes a successful response on in the form of TEI's API. */
final class TeiTranslation implements ResponseListener {
  private final TeiResponse form;
  private final ResponseListener client;
  private boolean succeeded;

  TeiTranslation(TeiResponse form, ResponseListener client) {
    this.form = form;
    this.client = client;
  }

  @Override
  public void onHead(int status, Map<String, String> headers) {
    succeeded = status == HttpStatus.OK.code();
    client.onHead(status, headers);
  }

  @Override
  public void onChunk(byte[] bytes) {
    try {
      client.onChunk(succeeded ? form.translate(bytes) : bytes);
    } catch (IOException e) {
      succeeded = false;
      client.onFailed(Response.unreadable(e));
    }
  }

  @Override
  public void onCompleted() {
    client.onCompleted();
  }

  @Override
  public void onResponse(Response response) {
    InputStream translated =
        new PieceStream(response.size()) {
          @Override
          protected byte @Nullable [] nextPiece() throws IOException {
            byte[] piece = response.nextPiece();
            return piece.length == 0 ? null : form.translate(piece);
          }
        };
    client.onResponse(new Response(translated, response.headers(), response.timing()));
  }

  @Override
  public void onFailed(ServingError error) {
    client.onFailed(error);
  }
}
