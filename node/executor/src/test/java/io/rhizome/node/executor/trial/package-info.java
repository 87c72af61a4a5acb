// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.executor.trial;

import org.jspecify.annotations.NullMarked;
