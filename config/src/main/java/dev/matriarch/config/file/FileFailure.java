package dev.matriarch.config.file;

import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;

/** Explains a failed file operation. Java gives many causes only as the exception's class. */
public final class FileFailure {
  private FileFailure() {}

  /** The cause alone, for a message that names the file. */
  public static String reason(IOException failure) {
    return switch (failure) {
      case FileSystemException it when it.getReason() != null -> it.getReason();
      case NoSuchFileException _ -> "No such file or directory";
      case AccessDeniedException _ -> "Permission denied";
      case FileAlreadyExistsException _ -> "File exists";
      case NotDirectoryException _ -> "Not a directory";
      case DirectoryNotEmptyException _ -> "Directory not empty";
      case CharacterCodingException _ -> "The text is not in UTF-8";
      case FileSystemException _ -> failure.toString();
      case IOException _ ->
          failure.getMessage() == null ? failure.toString() : failure.getMessage();
    };
  }

  /** The cause after the file's name, if that is known. */
  public static String withFile(IOException failure) {
    return failure instanceof FileSystemException it && it.getFile() != null
        ? it.getFile() + ": " + reason(failure)
        : reason(failure);
  }
}
