// The cluster's certificate authority. All keys are ECDSA P-256, and their arithmetic runs on the crypto
// task.
#pragma once

#include "kube32/async/loop.hpp"
#include "kube32/base/result.hpp"
#include "kube32/json/value.hpp"

namespace kube32::api {

struct KeyPair {
    std::string private_pem;
    std::string public_key; // SubjectPublicKeyInfo, DER
};
async::Task<Result<KeyPair>> generate_key_pair(async::Loop &loop);

// Whom a certificate is for.
struct Subject {
    std::string user;
    Value groups{};
    Value hosts{}; // DNS names and IP addresses; with any it is a serving certificate, else a client's
    // A node's request may list the addresses that the node has stated. Its certificate does not get them.
    Value stated_addresses{};
};

struct Certificate {
    std::string pem;
    std::string serial; // hex
};

class Authority {
  public:
    explicit Authority(async::Loop &loop) : loop_(loop) {}

    // Loads key and certificate from one file, or creates it. A damaged file is never replaced.
    async::Task<Error> open(std::string path);
    const std::string &pem() const { return certificate_; }
    // The SHA-256 of the certificate, in hex.
    std::string fingerprint() const;

    // The arguments must outlive the task.
    async::Task<Result<Certificate>> issue(std::string_view public_key, const Subject &subject);
    // Error of kind refused unless the request is valid, and asks for no more than `subject`.
    async::Task<Result<Certificate>> sign(std::string_view request_pem, const Subject &subject);

  private:
    async::Loop &loop_;
    KeyPair key_;
    std::string key_id_;
    std::string certificate_;
};

std::string sha256_hex(std::string_view text);

} // namespace kube32::api
