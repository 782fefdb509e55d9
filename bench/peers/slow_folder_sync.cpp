// Preloaded into a server: while the file that SLOW_FOLDER_SYNC names exists, each sync of a folder
// takes 1.5 s longer, and appends one byte to that file.

#include <cstdlib>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

extern "C" int fsync(int descriptor) {
  constexpr useconds_t delay = 1'500'000;
  const char* marker = std::getenv("SLOW_FOLDER_SYNC");
  struct stat status {};
  if (marker != nullptr && ::fstat(descriptor, &status) == 0 && S_ISDIR(status.st_mode))
    if (const int file = ::open(marker, O_WRONLY | O_APPEND | O_CLOEXEC); file >= 0) {
      [[maybe_unused]] const auto written = ::write(file, "x", 1);
      ::close(file);
      ::usleep(delay);
    }
  return static_cast<int>(::syscall(SYS_fsync, descriptor));
}
