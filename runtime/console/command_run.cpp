#include "runtime/console/command_run.hpp"

#include <algorithm>
#include <array>
#include <csignal>
#include <cstring>
#include <fcntl.h>
#include <fstream>
#include <poll.h>
#include <stdexcept>
#include <string_view>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>
#include <utility>

#include "config/config_show.hpp"
#include "runtime/system/own_program.hpp"
#include "runtime/system/process_launcher.hpp"

namespace cafmq::web {

namespace {

constexpr std::size_t output_max = 4 << 20;
/// A limit on the address space would depend on the number of cores, through the threads' stacks.
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
constexpr std::int64_t memory_mib_max = 1'024;
#else
constexpr std::int64_t memory_mib_max = 96;
#endif
constexpr std::chrono::milliseconds memory_check_interval{5};
constexpr int settings_file = STDERR_FILENO + 1; ///< of the command

/// Commands that change a cluster, and nothing else on this machine.
constexpr std::pair<std::string_view, std::string_view> allowed[] = {
  {"topic", "create"},       {"topic", "update"},        {"topic", "delete"},
  {"group", "set"},          {"group", "reset"},         {"group", "delete"},
  {"dead-letter", "resend"}, {"transaction", "resolve"}, {"message", "recall"},
  {"cluster", "promote"},    {"cluster", "forget"},      {"produce", ""},
  {"cluster", "drain"},      {"config", "set"},          {"config", "reset"},
  {"group", "lane"}};

/// These would read files, or speak to another cluster.
constexpr std::string_view refused_options[] = {"--config", "--set", "--file", "-n",
                                                "--name-server"};

/// A descriptor that goes with its owner.
class owned_file {
public:
  explicit owned_file(int number = -1) : number_(number) {}
  owned_file(owned_file&& other) noexcept : number_(std::exchange(other.number_, -1)) {}
  owned_file& operator=(owned_file&& other) noexcept {
    close();
    number_ = std::exchange(other.number_, -1);
    return *this;
  }
  ~owned_file() { close(); }
  int get() const { return number_; }
  void close() {
    if (number_ >= 0) ::close(std::exchange(number_, -1));
  }

private:
  int number_;
};

struct pipe_ends {
  owned_file out, in;
};

pipe_ends make_pipe() {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0)
    throw std::runtime_error(std::string{"no pipe could be opened: "} + std::strerror(errno));
  return {owned_file{ends[0]}, owned_file{ends[1]}};
}

/// A configuration file to be read once. It fits into a pipe.
pipe_ends file_of(const client_config& client) {
  settings values;
  values.client = client;
  values.sections = {"client"};
  const auto text = to_json(values);
  auto file = make_pipe();
  if (::write(file.in.get(), text.data(), text.size()) != std::ssize(text))
    throw std::runtime_error(std::string{"the settings could not be written: "}
                             + std::strerror(errno));
  file.in.close();
  return file;
}

class child_process {
public:
  child_process(std::vector<std::string> arguments, int input, int output, int errors,
                int settings) {
    try {
      id_ = launch_process({.arguments = std::move(arguments),
                            .program = own_program().string(),
                            .files = {input, output, errors, settings},
                            .closes_other_files = true}); // the node's sockets
    } catch (const std::system_error& problem) {
      throw std::runtime_error("the command could not be started: " + problem.code().message());
    }
  }
  child_process(const child_process&) = delete;
  ~child_process() {
    if (id_ > 0) end();
  }

  /// Resident, and not shared with files.
  std::int64_t memory_mib() const {
    std::int64_t size = 0, resident = 0, shared = 0;
    std::ifstream{"/proc/" + std::to_string(id_) + "/statm"} >> size >> resident >> shared;
    return (resident - shared) * ::sysconf(_SC_PAGESIZE) >> 20;
  }
  void kill() const { ::kill(id_, SIGKILL); }
  int end() {
    const int status = wait_for_child(std::exchange(id_, -1)).value_or(0);
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
  }

private:
  pid_t id_ = -1;
};

/// Reads what is there; closes the file at its end. What is too much is left out, and the command
/// goes on: it must not end half-way because it talks.
void read_some(owned_file& from, std::string& to) {
  std::array<char, 16 * 1024> part;
  const auto count = ::read(from.get(), part.data(), part.size());
  if (count > 0)
    to.append(part.data(), std::min(static_cast<std::size_t>(count), output_max - to.size()));
  else if (count == 0 || (errno != EINTR && errno != EAGAIN))
    from.close();
}

void write_some(owned_file& to, std::string_view& rest) {
  const auto count = ::write(to.get(), rest.data(), rest.size());
  if (count > 0) rest.remove_prefix(static_cast<std::size_t>(count));
  if (rest.empty() || (count < 0 && errno != EINTR && errno != EAGAIN)) to.close();
}

} // namespace

std::string refusal_of(const std::vector<std::string>& command) {
  const std::string_view noun = command.empty() ? "" : std::string_view{command[0]};
  const std::string_view verb = command.size() < 2 ? "" : std::string_view{command[1]};
  const auto is_allowed = std::ranges::any_of(allowed, [&](const auto& one) {
    return one.first == noun && (one.second.empty() || one.second == verb);
  });
  if (!is_allowed) return "the console cannot run this command; use a terminal";
  for (const auto& argument : command)
    for (const auto option : refused_options)
      if (argument == option || (argument.starts_with(option) && argument[option.size()] == '=')
          || (option == "-n" && argument.starts_with("-n")))
        return "the console cannot use the option " + std::string{option} + "; use a terminal";
  return {};
}

command_end run_command(const std::vector<std::string>& command, const client_config& client,
                        const std::string& input, std::chrono::milliseconds limit) {
  std::vector<std::string> arguments{"cafmq"};
  arguments.insert(arguments.end(), command.begin(), command.end());
  arguments.insert(arguments.end(), {"--config", "/proc/self/fd/" + std::to_string(settings_file)});
  auto in = make_pipe(), out = make_pipe(), errors = make_pipe();
  const auto file = file_of(client); // not arguments: all users of this machine can read those
  child_process child{std::move(arguments), in.out.get(), out.in.get(), errors.in.get(),
                      file.out.get()};
  in.out.close();
  out.in.close();
  errors.in.close();
  ::fcntl(in.in.get(), F_SETFL, O_NONBLOCK);
  command_end end;
  std::string_view rest{input};
  if (rest.empty()) in.in.close();
  const auto deadline = std::chrono::steady_clock::now() + limit;
  while (out.out.get() >= 0 || errors.out.get() >= 0) {
    pollfd files[] = {{out.out.get(), POLLIN, 0},
                      {errors.out.get(), POLLIN, 0},
                      {in.in.get(), POLLOUT, 0}}; // poll passes over closed ones
    const bool is_late = std::chrono::steady_clock::now() >= deadline;
    if (is_late || child.memory_mib() > memory_mib_max) {
      child.kill();
      child.end();
      end.errors += is_late ? "the command timed out"
                            : "the command needed more than the console's limit of "
                                + std::to_string(memory_mib_max) + " MiB";
      end.errors += " and was stopped; check what it has changed";
      return end;
    }
    ::poll(files, std::size(files), static_cast<int>(memory_check_interval.count()));
    if (files[0].revents != 0) read_some(out.out, end.output);
    if (files[1].revents != 0) read_some(errors.out, end.errors);
    if (files[2].revents != 0) write_some(in.in, rest);
  }
  end.code = child.end();
  return end;
}

} // namespace cafmq::web
