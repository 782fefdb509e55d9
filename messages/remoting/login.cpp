#include "messages/remoting/login.hpp"

#include <openssl/crypto.h>
#include <openssl/rand.h>

#include "messages/remoting/signature.hpp"

namespace cafmq::remoting {

std::string new_challenge() {
  constexpr int challenge_bytes = 32;
  std::string result(challenge_bytes, '\0');
  if (RAND_bytes(reinterpret_cast<unsigned char*>(result.data()), challenge_bytes) != 1) return {};
  return result;
}

std::string login_proof(std::string_view challenge, std::string_view secret) {
  return hmac_sha1(std::string{login_type}.append(1, '\0').append(secret), challenge);
}

bool is_login_proof(std::string_view proof, std::string_view challenge, std::string_view secret) {
  const auto expected = login_proof(challenge, secret);
  return !challenge.empty() && !secret.empty() && !proof.empty() && proof.size() == expected.size()
         && CRYPTO_memcmp(proof.data(), expected.data(), proof.size()) == 0;
}

} // namespace cafmq::remoting
